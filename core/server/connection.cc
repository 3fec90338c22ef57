#include "server/connection.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "http/head_parser.h"
#include "http/http2_session.h"
#include "http/last_post.h"
#include "net/socket_probe.h"
#include "server/cache_policy.h"
#include "server/http_server.h"
#include "server/rest_of_head.h"

namespace sse::server {
namespace {

constexpr std::size_t kMaxUnsent = 256 << 10;  ///< no further request is handled before this much has left
constexpr std::size_t kKeepBuffer = 8 << 10;
constexpr std::size_t kUnchargedBytes = 2 << 10;
constexpr std::size_t kMostOpening = 768;  ///< bytes of the head of most streams and of their first block
constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";

using namespace std::string_view_literals;

/// Makes room once, which takes half the time of an `append` for each text.
template <typename... Texts>
void appendAll(std::string& out, const Texts&... texts) {
  const std::size_t size = out.size();
  out.resize(size + (texts.size() + ...));
  char* at = out.data() + size;
  ((at = std::copy_n(texts.data(), texts.size(), at)), ...);
}

/// The part of a stream's head behind its type, which is always the same.
const std::string& streamHead() {
  static const std::string head = [] {
    std::string lines = "\r\n";
    for (const auto& [name, value] : kStreamLines) lines.append(name).append(": ").append(value).append("\r\n");
    return lines;
  }();
  return head;
}

bool startsWithPublish(std::string_view request) {
  return request.starts_with("POST /publish") || request.starts_with("POST /channel");
}

}  // namespace

std::vector<http::Header> asHeaders(std::string_view lines) {
  std::vector<http::Header> out;
  while (!lines.empty()) {
    const auto end = lines.find("\r\n");
    const auto line = lines.substr(0, end);
    const auto colon = line.find(": ");
    out.push_back({line.substr(0, colon), line.substr(colon + 2)});
    lines.remove_prefix(end + 2);
  }
  return out;
}

Connection::Connection(HttpServer& server, net::Connected socket, const Origin& origin, net::Seat seat)
    : server_(server),
      socket_(std::move(socket)),
      index_(socket_.fd.get()),
      origin_(origin),
      seat_(std::move(seat)),
      handshaking_(socket_.tls != nullptr) {}

void Connection::onReady(std::uint32_t ready) {
  if (closed_) return;
  const bool has_given_up = (ready & EPOLLRDHUP) != 0 && handshaking_ && !has_begun_;
  if (has_given_up && (!server_.setup_order_.empty() || server_.loop_.hasHangUps())) {
    // Others are waiting for the time that this handshake would take.
    if (net::hasUnreadBytes(index_)) server_.metrics_.tls_abandoned.add();
    return server_.remove(*this);
  }
  if ((ready & EPOLLERR) != 0 || ((ready & EPOLLHUP) != 0 && (ready & EPOLLIN) == 0)) {
    // Who does not accept the certificate says so and closes, and the reset must not outrun what it said.
    if (handshaking_) readAll();
    return server_.remove(*this);
  }
  if ((ready & EPOLLOUT) != 0) socket_.flush();
  if ((ready & EPOLLOUT) != 0 && blocked_) {
    blocked_ = false;
    server_.markDirty(*this);
  }
  ending_ = ending_ || (ready & EPOLLRDHUP) != 0;
  if (ending_ && held_) server_.handler_.onHangUp(id());
  if ((ready & (EPOLLIN | EPOLLRDHUP)) != 0) isSettingUp() ? server_.setUpSoon(*this) : readAll();
}

bool Connection::hasQueuedInput() const { return awaits_setup_ || server_.loop_.isHangUpQueued(index_); }

bool Connection::isAboutToRequest() const {
  if (hasQueuedInput()) return true;
  if (!isSettingUp()) return false;
  if (!has_begun_ || !socket_.tls) return net::hasUnreadBytes(index_);
  // A browser also opens connections in advance, and then sends nothing.
  return handshaking_ || net::hasUnreadBytes(index_) || net::activityOf(index_).silence < net::Seat::kMaxSilence;
}

void Connection::onStalled() { server_.remove(*this); }

bool Connection::closeIdle() {
  server_.handler_.settle();
  if (seat_.isUnfinished()) return closeUnfinished();
  if (!lingering_ && (held_ || !in_.empty() || out_.size() > sent_ || hasQueuedInput())) return false;
  server_.remove(*this);
  return true;
}

bool Connection::closeUnfinished() {
  const bool is_our_turn = held_ || dirty_ || (!unread_ && net::hasUnreadBytes(index_));
  if (!lingering_ && (is_our_turn || !seat_.isOverdue(index_, server_.loop_.now()))) return false;
  server_.remove(*this);
  return true;
}

net::Seat::Shortage Connection::admitStream() {
  server_.noteRole(origin_, /*is_backend=*/false);
  const bool was_in_reserve = seat_.isInReserve();
  const auto shortage = seat_.admitStream();
  keepIfAdmitted(was_in_reserve);
  if (shortage != net::Seat::Shortage::None) framing_.keep_alive = false;
  return shortage;
}

bool Connection::admitPublisher() {
  if (seat_.isPublisher()) return true;
  server_.noteRole(origin_, /*is_backend=*/true);
  const bool was_in_reserve = seat_.isInReserve();
  const bool is_admitted = seat_.admitPublisher();
  keepIfAdmitted(was_in_reserve);
  return is_admitted;
}

void Connection::keepIfAdmitted(bool was_in_reserve) {
  if (!was_in_reserve || seat_.isInReserve()) return;
  unlist();
  framing_.keep_alive = wants_keep_alive_ && !server_.draining_ && !peer_done_;
}

void Connection::chargeBuffers() {
  const std::size_t received = in_.size() + body_.size();
  const std::size_t unsent = blocked_ || out_.size() > kKeepBuffer ? out_.size() : 0;
  if (closed_ || received + unsent <= kUnchargedBytes) return buffer_.reset();
  if (!buffer_) {
    buffer_ = std::make_unique<memory::Buffer>(
        server_.memory_.buffers,
        memory::Buffer::Callbacks{[this] { dropBuffers(); }, [this] { server_.readAgain(*this); }});
  }
  buffer_->set(unsent > received ? memory::Use::Response : memory::Use::Request, received + unsent);
}

void Connection::reserveBody() {
  const bool is_in_body = need_ != 0 || chunks_fed_ != 0;
  if (!is_in_body || !framing_.keep_alive || in_.size() < memory::Buffer::kUnreservedBytes) return;
  if (buffer_->hasRequestedRoom()) return;
  const std::size_t bytes = need_ != 0 ? need_ : memory::Buffer::kUsualBody;
  if (buffer_->reserve(bytes) == memory::Buffer::Reserved::Rejected) dropBuffers();
}

void Connection::dropBuffers() {
  if (held_ || blocked_ || out_.size() > kKeepBuffer || !framing_.keep_alive) {
    net::resetOnClose(index_);
    server_.remove(*this);
    std::string().swap(out_);
    sent_ = 0;
  } else {
    fail({503, kNoBufferRoom}, in_);
    waiting_in_ = true;  // nothing more is read until the response has left
  }
  std::string().swap(in_);
  std::string().swap(body_);
  buffer_.reset();
}

void Connection::readAll() {
  readSome();
  if (!buffer_) return;
  // Otherwise the responses of one turn could fill the budget, although their sockets would accept them.
  if (out_.size() > kKeepBuffer && server_.memory_.budget.buffers().isShort()) {
    server_.handler_.settle();
    flush();
  }
  server_.memory_.buffers.enforce();
}

void Connection::readSome() {
  auto& buffer = *server_.buffer_;
  do {
    if (closed_) return;
    const bool wanted = reading_ == Reading::On ? pieces_->state() == http::Parse::NeedMore
                                                : !held_ && output_pauses_ == 0 && !crammed();
    if (wanted && !unread_ && in_.empty()) received_at_ = server_.loop_.now();
    unread_ = waiting_in_ || !wanted || (buffer_ && buffer_->isWaiting());
    if (unread_) return server_.memory_.sockets.noteUnread(index_);
    const ssize_t got = socket_.receive(buffer);
    const int why = errno;
    if (handshaking_ && socket_.tls->established()) handshakeDone();
    if (got < 0 && (why == EAGAIN || why == EINTR)) return;
    if (got < 0) return broken();
    if (got == 0) return endOfInput();
    if (!lingering_) take({buffer.data(), static_cast<std::size_t>(got)});
    chargeBuffers();
    if (buffer_) {
      buffer_->noteTransfer(static_cast<std::size_t>(got));
      reserveBody();
    }
    // The end may have been told together with the last bytes, and is told only once.
    if (got < static_cast<ssize_t>(buffer.size()) && !ending_ && !socket_.ended()) return;
  } while (!server_.loop_.scheduler().isLate());
  server_.readAgain(*this);
}

void Connection::handshakeDone() {
  handshaking_ = false;
  server_.metrics_.tls_handshakes.add();
  if (socket_.tls->resumed()) server_.metrics_.tls_resumed.add();
  wait(Waiting::Head);
}

/// Who speaks HTTP to a port that speaks TLS is told so in words of its own.
void Connection::broken() {
  if (!handshaking_) return server_.remove(*this);
  handshaking_ = false;
  server_.metrics_.tls_failures.add();
  server_.tlsFailed(*this, socket_.tls->failure());
  if (!socket_.tls->spokePlain()) return server_.remove(*this);
  socket_.tls.reset();
  fail({400, "request: this port expects TLS, got plain HTTP: use https://"}, {});
}

/// Who sends no more may still wait for answers.
void Connection::endOfInput() {
  peer_done_ = true;
  if (reading_ == Reading::On) {
    loseBody(BodyReader::Lost::Gone);
    held_ = false;
    waitForPiece();
  }
  if (!lingering_) server_.handler_.settle();
  if (lingering_ || (out_.size() == sent_ && !held_)) return server_.remove(*this);
  framing_.keep_alive = false;
}

void Connection::take(std::string_view fresh) {
  if (in_.empty()) {
    const std::size_t used = process(fresh);
    if (!closed_) in_.assign(fresh.substr(used));
  } else {
    // Growing by doubling would need up to twice the memory of the body.
    if (need_ > in_.capacity() && in_.size() >= memory::Buffer::kUnreservedBytes) in_.reserve(need_);
    in_.append(fresh);
    if (in_.size() < need_) return;
    const std::size_t used = process(in_);
    if (!closed_) in_.erase(0, used);
  }
  if (!closed_ && in_.empty() && in_.capacity() > kKeepBuffer) std::string().swap(in_);
  if (!closed_ && in_.empty() && !held_) wait(Waiting::Request);
}

bool Connection::crammed() const { return out_.size() - sent_ > kMaxUnsent; }

std::size_t Connection::process(std::string_view bytes) {
  std::size_t used = reading_ == Reading::On ? takePieces(bytes) : 0;
  auto& head = server_.head_;
  waiting_in_ = false;
  while (used < bytes.size() && !closed_ && !held_ && !pieces_ && framing_.keep_alive && !crammed()) {
    const auto rest = bytes.substr(used);
    // A subscription would take over the socket, and send the paused responses early.
    if (output_pauses_ > 0 && !startsWithPublish(rest)) break;
    if (first_ && preface(rest)) return closed_ ? bytes.size() : used;
    std::size_t head_size = server_.last_post_.recognise(rest.substr(0, server_.settings_.headers), head);
    if (head_size == 0) {
      http::Problem problem;
      const auto parsed = http::HeadParser::parse(rest, server_.settings_.headers, head, head_size, problem);
      if (parsed == http::Parse::Bad) return fail(problem, rest), bytes.size();
      if (parsed == http::Parse::NeedMore) return wait(Waiting::Head), used;
      server_.last_post_.keep(rest.substr(0, head_size), head);
    }
    if (seat_.isUnfinished()) {
      seat_.noteHead();
      if (!seat_.isUnfinished()) unlist();
    }
    std::string_view body;
    std::size_t whole = 0;
    if (!takeBody(rest, head, head_size, body, whole))
      return closed_ || lingering_ || !framing_.keep_alive ? bytes.size() : used;
    used += whole;
    need_ = chunks_fed_ = 0;
    first_ = continued_ = false;
    buffer_.reset();
    wants_keep_alive_ = head.keep_alive && !origin_.overload;
    framing_ = {static_cast<std::int8_t>(head.minor),
                wants_keep_alive_ && !seat_.isInReserve() && (!server_.draining_ || origin_.admin),
                head.method == http::Method::Head};
    server_.metrics_.requests.add();
    behind_ = rest.substr(whole);
    precedes_publish_ = startsWithPublish(behind_);
    server_.handler_.onRequest(*this, head, body);
    body_.clear();
    body_room_.reset();
    if (body_.capacity() > kKeepBuffer) std::string().swap(body_);
  }
  waiting_in_ = used < bytes.size();
  return used;
}

/// Whether the bytes are the beginning of HTTP/2; all of it: the connection is another's from here on. Who chose HTTP/2
/// in the handshake is held to it.
bool Connection::preface(std::string_view bytes) {
  if (!server_.settings_.http2_enabled) return false;
  const bool chosen = socket_.tls != nullptr && socket_.tls->protocol() == "h2";
  if (bytes.front() != 'P' && !chosen) return false;
  const auto known = http::kHttp2Preface.substr(0, bytes.size());
  if (!bytes.starts_with(known)) {
    if (chosen) server_.toHttp2(*this, bytes);
    return chosen;
  }
  if (known.size() == http::kHttp2Preface.size()) {
    server_.toHttp2(*this, bytes);
  } else {
    wait(Waiting::Head);
  }
  return true;
}

/// Whether the whole body is there: `body` and `used` are set. Else what is missing is noted, or the request refused.
bool Connection::takeBody(std::string_view bytes, http::Head& head, std::size_t head_size, std::string_view& body,
                          std::size_t& used) {
  if (head.method == http::Method::Put && server_.handler_.readsBody(head)) {
    beginPieces(head);
    used = head_size;
    return true;
  }
  const bool is_usual = !head.chunked && head.content_length.value_or(0) <= server_.settings_.body;
  const auto terms = is_usual ? http::BodyTerms() : server_.handler_.bodyTerms(head.path);
  const std::size_t limit = std::max(terms.most, server_.settings_.body);
  http::Problem problem;
  if (head.chunked) {
    std::size_t fed = 0;
    const std::size_t from = std::max(head_size, chunks_fed_);
    const auto parsed = decoder_.feed(bytes.substr(from), limit, body_, fed, problem);
    chunks_fed_ = used = from + fed;
    body = body_;
    if (parsed == http::Parse::Done) return true;
    if (parsed == http::Parse::Bad) return fail(problem, bytes), false;
  } else {
    // A body of no known length would be taken for the next request.
    if (!head.content_length && head.method == http::Method::Post) {
      head.keep_alive = false;
      used = head_size;
      if (server_.handler_.needsNoBody(head)) return true;
      http::refuse(problem, 411,
                   "Content-Length: required (0 for an empty body) unless Transfer-Encoding is chunked; to publish "
                   "with curl, pass the event data: curl -d hello URL");
      return fail(problem, bytes), false;
    }
    const std::uint64_t length = head.content_length.value_or(0);
    if (length > limit) {
      http::refuse(problem, 413, http::tooLarge(limit, std::to_string(length)));
      return fail(problem, bytes), false;
    }
    used = head_size + static_cast<std::size_t>(length);
    body = bytes.substr(head_size, static_cast<std::size_t>(length));
    if (bytes.size() >= used) return true;
    need_ = used;
  }
  const bool is_large = (head.chunked ? body_.size() : head.content_length.value_or(0)) > server_.settings_.body;
  const bool is_slow = head.chunked && terms.slow;
  const bool has_room = (is_large || is_slow) && holdBody(head.chunked ? bytes.size() + body_.size() : used);
  if (is_large && !has_room) {
    fail({503, http::kNoBodyRoom}, bytes);
    return false;
  }
  if (head.expect_continue && !continued_) {
    server_.handler_.settle();
    out_ += kContinue;
    continued_ = true;
    server_.markDirty(*this);
  }
  wait(is_slow && has_room ? Waiting::SlowBody : Waiting::Body);
  return false;
}

bool Connection::holdBody(std::size_t bytes) {
  if (bytes <= http::kSmallBody) return true;
  if (!body_room_) body_room_ = server_.handler_.bodyRoom(origin_);
  return body_room_ && body_room_->resize(bytes);
}

/// Earlier requests are answered first, so that the next response is known to be this one's.
void Connection::beginPieces(const http::Head& head) {
  server_.handler_.settle();
  pieces_ = std::make_unique<http::PieceDecoder>(head);
  reading_ = Reading::NotYet;
}

void Connection::readBody(BodyReader& reader) {
  if (reading_ == Reading::Over) return;
  reader_ = &reader;
  const Reading before = std::exchange(reading_, Reading::On);
  if (before == Reading::On) return;
  if (before == Reading::NotYet && pieces_->expectsContinue()) {
    out_ += kContinue;
    server_.markDirty(*this);
  }
  waitForPiece();
  server_.resumeSoon(*this);
}

void Connection::pauseBody() {
  if (reading_ != Reading::On) return;
  reading_ = Reading::Paused;
  waitForPiece();
}

std::size_t Connection::takePieces(std::string_view bytes) {
  std::size_t used = 0;
  std::string scratch;
  if (const auto data = pieces_->feed(bytes, scratch, used); !data.empty()) {
    waitForPiece();
    reader_->onBody(data);
  }
  if (reading_ != Reading::On || pieces_->state() == http::Parse::NeedMore) return used;
  BodyReader* reader = takeReader();
  waitForPiece();
  if (pieces_->state() == http::Parse::Done) {
    pieces_.reset();
    reader->onBodyEnd();
  } else {
    server_.metrics_.countRefused(400);
    reader->onBodyLost(BodyReader::Lost::Malformed);
  }
  return used;
}

void Connection::leavePieces() {
  takeReader();
  if (waiting_ == Waiting::Piece) waitForPiece();
  if (pieces_->state() == http::Parse::Done) return pieces_.reset();
  framing_.keep_alive = false;
}

/// The time for a piece begins anew, or ends if none is wanted. Who does not read its answers has less.
void Connection::waitForPiece() {
  if (blocked_) return wait(Waiting::Writing);
  server_.enlist(*this, reading_ == Reading::On ? Waiting::Piece : Waiting::Nothing);
}

void Connection::fail(const http::Problem& what, std::string_view request) {
  server_.metrics_.countRefused(what.status);
  server_.handler_.settle();
  framing_ = {1, false, false};
  const auto head = restOfHead(request);
  headers_ = server_.handler_.linesFor(*this, head);
  const Answering answering(*this, &head);
  what.status == 503 ? retryLater(what.status, what.detail) : problem(what.status, what.detail);
}

void Connection::respond(int status, std::string_view content_type, std::string_view body,
                         std::span<const http::Header> extra) {
  if (closed_) return;
  if (pieces_) leavePieces();
  if (refuses(status, content_type, body)) server_.handler_.onRefused(*this, status, content_type, body);
  if (observer_) std::exchange(observer_, nullptr)->onResponse(status);
  const bool bodiless = unsized(status, content_type, body);
  auto headers = asHeaders(headers_);
  headers.insert(headers.end(), extra.begin(), extra.end());
  addDefaultCachePolicy(headers, asked_);
  http::appendHead(out_, status, framing_.minor, framing_.keep_alive, server_.date(), content_type,
                   bodiless ? std::nullopt : std::optional<std::size_t>(body.size()), headers);
  if (!framing_.head_only && !bodiless) out_ += body;
  if (out_.size() > kKeepBuffer) chargeBuffers();
  server_.markDirty(*this);
}

void Connection::respondId(std::string_view id) {
  if (closed_) return;
  if (pieces_) leavePieces();
  constexpr std::string_view kOpen = "{\"id\":\"";
  constexpr std::string_view kClose = "\"}";
  const std::size_t size = kOpen.size() + id.size() + kClose.size();
  if (framing_.minor == 1 && framing_.keep_alive) {
    std::array<char, 20> digits{};
    const std::string_view length(digits.data(), std::to_chars(digits.begin(), digits.end(), size).ptr);
    appendAll(out_, "HTTP/1.1 200 OK\r\nDate: "sv, server_.date(),
              "\r\nContent-Type: application/json\r\nContent-Length: "sv, length, "\r\n"sv, headers_, "\r\n"sv, kOpen,
              id, kClose);
  } else {
    http::appendHead(out_, 200, framing_.minor, framing_.keep_alive, server_.date(), "application/json", size,
                     asHeaders(headers_));
    appendAll(out_, kOpen, id, kClose);
  }
  server_.markDirty(*this);
}

ConnectionId Connection::hold() {
  held_ = true;
  if (reading_ != Reading::On) wait(Waiting::Nothing);
  return id();
}

/// What came meanwhile is not looked at now: whoever answers may be in the middle of another connection's request.
void Connection::answered() {
  held_ = false;
  if (!closed_) server_.resumeSoon(*this);
}

bool Connection::pauseOutput() {
  if (precedes_publish_) ++output_pauses_;
  return precedes_publish_;
}

void Connection::resumeOutput() {
  if (--output_pauses_ == 0 && !closed_) server_.markDirty(*this);
}

Upstream Connection::beginStream(std::string_view type, AfterStream after) {
  Upstream up;
  up.chunked = framing_.minor == 1;
  up.head = takeUnsent();
  up.head.reserve(up.head.size() + kMostOpening);
  appendAll(up.head, "HTTP/1.1 200 OK\r\nContent-Type: "sv, type, streamHead(), "Date: "sv, server_.date(), "\r\n"sv,
            headers_);
  // A stream discards pipelined requests, and HttpServer::reclaim serves only the public port.
  const bool is_reusable = up.chunked && framing_.keep_alive && behind_.empty() && !origin_.admin;
  up.keep_alive = after == AfterStream::KeepAlive && is_reusable;
  // Without this header, a proxy would send its next request on a connection that is being closed.
  if (!up.keep_alive) up.head += "Connection: close\r\n";
  up.head += up.chunked ? "Transfer-Encoding: chunked\r\n\r\n" : "\r\n";
  up.socket = detach();
  return up;
}

void Connection::refuseStream(std::string_view lines, bool breaks_off) {
  if (closed_) return;
  // Some clients read a stream to the end of its connection, whatever its length says.
  framing_.keep_alive = false;
  if (!breaks_off || framing_.head_only) return respond(200, kStreamType, lines, kStreamLines);
  // A body that is one byte shorter than its head says is an error in HTTP/1.0 too.
  respond(200, kStreamType, std::string(lines) + '\n', kStreamLines);
  out_.pop_back();
}

std::string Connection::takeUnsent() {
  std::string unsent = out_.substr(sent_);
  out_.clear();
  sent_ = 0;
  return unsent;
}

net::Connected Connection::detach(std::string* received) {
  if (received != nullptr) *received = behind_;
  closed_ = true;
  net::Connected socket = std::move(socket_);
  server_.release(*this);
  return socket;
}

void Connection::flush() {
  dirty_ = false;
  if (closed_ || blocked_) return;
  if (output_pauses_ > 0) return chargeBuffers();
  if (sent_ < out_.size()) {
    const iovec rest{out_.data() + sent_, out_.size() - sent_};
    const ssize_t sent = server_.memory_.sockets.send(socket_, {&rest, 1});
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return server_.remove(*this);
    sent_ += static_cast<std::size_t>(std::max<ssize_t>(sent, 0));
    if (sent_ < out_.size()) {
      blocked_ = true;
      chargeBuffers();
      if (buffer_ && sent > 0) buffer_->noteTransfer(static_cast<std::size_t>(sent));
      return wait(Waiting::Writing);
    }
  }
  out_.clear();
  sent_ = 0;
  if (out_.capacity() > kKeepBuffer) std::string().swap(out_);
  if (buffer_) chargeBuffers();
  finish();
}

void Connection::finish() {
  if (held_ && waiting_ == Waiting::Writing) waitForPiece();
  if (held_) return;
  if (!framing_.keep_alive || pieces_) return goodbye();
  if (waiting_ == Waiting::Writing) wait(Waiting::Request);
  if (unread_ || !in_.empty()) server_.resumeSoon(*this);
}

/// Closing with unread bytes would reset the connection and could destroy the response on its way, so the other side
/// gets the chance to close first.
void Connection::goodbye() {
  if (peer_done_) return server_.remove(*this);
  if (lingering_) return;
  lingering_ = true;
  std::string().swap(in_);
  std::string().swap(body_);
  body_room_.reset();
  buffer_.reset();
  socket_.sayGoodbye();
  ::shutdown(socket_.fd.get(), SHUT_WR);
  wait(Waiting::Goodbye);
  unread_ = waiting_in_ = false;
  server_.readAgain(*this);
}

void Connection::resume() {
  if (reading_ == Reading::On) {
    take({});
    chargeBuffers();
    return server_.readAgain(*this);
  }
  if (held_ || lingering_) return;
  if (!framing_.keep_alive || pieces_) return server_.markDirty(*this);
  if (!in_.empty()) {
    const std::size_t used = process(in_);
    if (!closed_) in_.erase(0, used);
    chargeBuffers();
  }
  if (closed_ || held_) return;
  if (in_.empty()) wait(Waiting::Request);
  server_.readAgain(*this);
}

void Connection::wait(Waiting waiting) {
  if (waiting_ == waiting && waiting != Waiting::Request && waiting != Waiting::SlowBody) return;
  server_.enlist(*this, waiting == Waiting::Request && seat_.isPublisher() ? Waiting::NextPublish : waiting);
}

}  // namespace sse::server
