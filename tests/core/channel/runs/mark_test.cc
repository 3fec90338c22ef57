#include "channel/runs/mark.h"

#include <doctest/doctest.h>

#include "channel/entry.h"
#include "core/channel/book.h"

using namespace sse;
using namespace sse::channel;

namespace {

std::string fromHex(const std::string& hex) {
  std::string bytes;
  for (std::size_t at = 0; at < hex.size(); at += 2) bytes += static_cast<char>(std::stoi(hex.substr(at, 2), {}, 16));
  return bytes;
}

// As the release abd4bb8 has stored them: the bodies "ab" and "c" of one run, a stop, and a Durable Stream with one
// event.
const std::string kBegin = fromHex(
    "3443124c1aa784fd0c01000000000000030000bf356623e4312b1a89567198010000000100000000000000afc1419a9fa8230700000000"
    "00000000000000000000000000000000000000001027000060ea0000000000000000000000000000000000007b2261646472657373223a"
    "223132372e302e302e31222c226964656e74697479223a22222c226e6f6465223a226e227d");
const std::string kPiece = fromHex(
    "3443124c1aa784fd0402000000000000010000bf356623e4312b1a89567198010000000200000000000000afc1419a9fa8230700000000"
    "0000000002000000000000006a9845b507449c081027000060ea0000");
const std::string kClose = fromHex(
    "3443124c1aa784fd1c03000000000000070000bf356623e4312b1a89567198010000000300000000000000afc1419a9fa8230702000000"
    "0000000002000000000000006a9845b507449c081027000060ea0000337075346d3561690200000000000000");
const std::string kOpen = fromHex(
    "8b5cb1ef1aa784fd1001000000000000040000bf356623e4312b1ae06f103c020000000100000000000000000000000000000000000000"
    "00000000000000000000000000000000000000001027000000000000337075346d35616903000000000000007b2261646472657373223a"
    "223132372e302e302e31222c226964656e74697479223a22222c226e6f6465223a226e227d");
const std::string kDone = fromHex(
    "8b5cb1ef1aa784fd0903000000000000020100bf356623e4312b1ae06f103c020000000300000000000000000000000000000001000000"
    "000000000100000000000000f2ef01864cde63af1027000000000000337075346d35616905000000000000003137393833303134333436"
    "3136");
const std::string kStop = fromHex(
    "e627780d6930e8ef0b6f217add455106020300ced3f737e4312b1a00000000000000006f217add4551060c000000000000000000000000"
    "00000000000000000000000000000000000000000000000000000000337075346d35616909000000000000003137393833303134333439"
    "3533");
const std::string kAlive = fromHex(
    "70755ccd209a6d82140300000000000005000061b7144de4312b1a7b6ecc50010000000300000000000000000000000000000001000000"
    "000000000100000000000000541502864cf463afe803000000000000");
const std::string kMake = fromHex(
    "839eae21800d9dee00000000000000000500015b9441f26b3b51cb00000000000000000100000000000000839eae21800d9dee00000000"
    "000000000000000000000000fcfc5db32e71404e00000000005c2605337075346d3561690e00000000000000303a32313a7b2274797065"
    "223a22746578742f706c61696e227d");
const std::string kAppend = fromHex(
    "783f8baa83f1e4da00000000000000000100025b9441f26b3b51cb00000000000000000200000000000000783f8baa83f1e4da00000000"
    "000000000f00000000000000b1fa840bd536ff3c00000000005c2605337075346d3561690f00000000000000303a32313a7b2274797065"
    "223a22746578742f706c61696e227d");
const std::string kShut = fromHex(
    "793f8baa83f1e4da00000000000000000201015b9441f26b3b51cb00000000000000000300000000000000793f8baa83f1e4da10000000"
    "000000000f00000000000000fecccde13845fa6c00000000005c2605337075346d3561691000000000000000303a32313a7b2274797065"
    "223a22746578742f706c61696e227d");

WriterMark written(std::string_view bytes) { return std::get<WriterMark>(parseMark(bytes)); }
EditMark edited(std::string_view bytes) { return std::get<EditMark>(parseMark(bytes)); }

}  // namespace

TEST_CASE("stored writer marks keep their meaning") {
  const auto begin = written(kBegin);
  CHECK((begin.step == Step::Begin && begin.count == 1 && begin.timeout_ms == 10'000 && begin.ttl_ms == 60'000));
  CHECK(begin.about == R"({"address":"127.0.0.1","identity":"","node":"n"})");
  CHECK(begin.basis.found == Basis::Found::Unsaid);
  const auto piece = written(kPiece);
  CHECK((piece.run == begin.run && piece.writer == begin.writer && piece.key == begin.key && piece.key != 0));
  CHECK((piece.from == 0 && piece.to == 2 && piece.digest == digestOn(kEmptyDigest, "ab")));
  CHECK((written(kClose).completesBody() && written(kClose).after.number == 2));
  CHECK((written(kOpen).writer > begin.writer && written(kOpen).basis.body == 0));
  CHECK((written(kDone).completesBody() && written(kDone).to == 1 && written(kDone).ended_ms == 1'798'301'434'616));
  CHECK((written(kStop).endsFromOutside() && written(kStop).ending == Ending::Stopped));
  CHECK(digestOn(digestOn(kEmptyDigest, "foo"), "bar") == 0x85944171f73967e8);
}

TEST_CASE("stored Edits keep their meaning") {
  CHECK((edited(kMake).count == 1 && !edited(kMake).has_event && !edited(kMake).ended));
  CHECK(valuesIn(edited(kMake).values) == Values{{"", R"({"type":"text/plain"})"}});
  CHECK((edited(kAppend).has_event && edited(kAppend).first_edit == 15 && edited(kAppend).read.number == 15));
  CHECK((edited(kShut).ends && edited(kShut).ended && edited(kShut).previous_event == 16));
}

TEST_CASE("a stored mark is written again with the same bytes") {
  for (const auto& bytes : {kBegin, kPiece, kClose, kOpen, kDone, kStop, kAlive}) {
    CHECK(entryOf("run", written(bytes))->idempotency() == bytes);
  }
  for (const auto& bytes : {kMake, kAppend, kShut}) {
    CHECK(entryOf("run", edited(bytes), EventKind::Channel, {})->idempotency() == bytes);
  }
}

TEST_CASE("a decision's basis and a pause survive encoding") {
  const Basis basis{Basis::Found::GrowingRun, true, 40, 7, 0};
  const auto begin = written(entryOf("run", WriterMark{.step = Step::Begin, .basis = basis})->idempotency()).basis;
  CHECK((begin.found == basis.found && begin.renews && begin.read == 40 && begin.body == 7));
  const WriterMark stop{.step = Step::End, .ending = Ending::Stopped, .basis = {.body = 7, .bytes = 9}};
  const auto end = written(entryOf("run", stop)->idempotency()).basis;
  CHECK((end.body == 7 && end.bytes == 9));
  CHECK(std::get<PauseMark>(parseMark(entryOf("run", PauseMark{30, 1})->idempotency())).pause_ms == 30);
}

TEST_CASE("a second `lost` of one writer has another name, so a log stores it") {
  WriterMark lost{.step = Step::End, .ending = Ending::Lost, .run = 1, .writer = 2, .after = {test::kFar, 5}};
  const auto first = entryOf("run", lost);
  lost.after.number = 6;
  CHECK(first->idempotency().substr(0, 16) != entryOf("run", lost)->idempotency().substr(0, 16));
}

TEST_CASE("only a writer's chunk needs no key in a log") {
  for (const auto& bytes : {kBegin, kPiece, kClose, kDone, kAppend}) {
    EventView event;
    event.idempotency = bytes;
    CHECK(event.isPiece() == (bytes == kPiece));
  }
}

TEST_CASE("a mark of a later version, or a short one, is an ordinary event") {
  std::string bytes = kPiece;
  CHECK(stepOf(bytes) == Step::Piece);
  CHECK(stepOf(bytes.substr(0, kShortestMark - 1)) == Step::None);
  bytes[16] = 99;
  CHECK(stepOf(bytes) == Step::None);
}
