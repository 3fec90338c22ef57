#include "discovery/gossip/stream_codec.h"

#include <algorithm>
#include <utility>

#include "discovery/gossip/compress.h"
#include "discovery/gossip/lzw.h"
#include "discovery/gossip/message_codec.h"
#include "discovery/gossip/msgpack.h"

namespace sse::gossip {
namespace {

template <typename T>
Result<std::optional<StreamMessage>> whole(Result<T> message) {
  if (!message.ok()) return std::move(message).error();
  return std::optional<StreamMessage>(*std::move(message));
}

std::size_t memoryOf(const Row& row) {
  return sizeof(Row) + row.address.size() + row.meta.size() + row.name.size() + row.versions.size();
}

bool isOfStreams(MessageType type) {
  return type == MessageType::Ping || type == MessageType::Ack || type == MessageType::PushPull ||
         type == MessageType::User || type == MessageType::Refusal;
}

const std::optional<StreamMessage> kMore;

}  // namespace

/// Reads the message of a stream, its layers taken off, as it arrives (memberlist.md section 10.1): nothing says
/// in advance how long it is.
/// One per message; owned by StreamDecoder, which states the limits. Not thread-safe. Keeps the rows and one map.
class StreamParser {
 public:
  /// Takes the next bytes, in pieces of any size. Nothing: more are needed; a message: it is whole, and the rest is
  /// ignored. Not to be called again after a message or an error.
  Result<std::optional<StreamMessage>> feed(std::string_view bytes) {
    pending_.append(bytes);
    for (;;) {
      if (expects_ == Expects::UserData) return skipUserData();
      if (expects_ == Expects::Type) {
        if (at_ == pending_.size()) break;
        type_ = static_cast<MessageType>(static_cast<std::uint8_t>(pending_[at_++]));
        if (!isOfStreams(type_))
          return Error{Code::Unsupported,
                       "stream: expected a TCP message type, got " + std::to_string(static_cast<unsigned>(type_))};
        expects_ = Expects::Map;
      }
      const auto map = wholeMap();
      if (!map.ok()) return map.error();
      if (!*map) break;
      auto step = take(**map);
      if (!step.ok() || *step) return step;
    }
    pending_.erase(0, at_);
    at_ = 0;
    return kMore;
  }

 private:
  enum class Expects : std::uint8_t { Type, Map, Row, UserData };
  using Step = Result<std::optional<StreamMessage>>;

  Result<std::optional<std::string_view>> wholeMap() {
    const auto rest = std::string_view(pending_).substr(at_);
    const auto size = scanner_.scan(rest);
    if (!size.ok()) return size.error();
    if (scanner_.least() > kMaxMap)
      return Error{Code::TooLarge, "stream: expected a map of at most " + std::to_string(kMaxMap) + " bytes, got more"};
    if (!*size) return std::optional<std::string_view>();
    scanner_ = ValueScanner();
    at_ += **size;
    return std::optional<std::string_view>(rest.substr(0, **size));
  }

  Step take(std::string_view map) {
    if (expects_ == Expects::Row) return takeRow(map);
    switch (type_) {
      case MessageType::Ping: return whole(decodePing(map));
      case MessageType::Ack: return whole(decodeAck(map));
      case MessageType::Refusal: return whole(decodeRefusal(map));
      default: return takeHead(map);
    }
  }

  Step takeHead(std::string_view map) {
    if (type_ == MessageType::User) {
      const auto size = decodeUserHead(map);
      if (!size.ok()) return size.error();
      return expectUserData(UserMessage{}, *size);
    }
    const auto head = decodePushPullHead(map);
    if (!head.ok()) return head.error();
    head_ = *head;
    exchange_.join = head_.join;
    rows_left_ = head_.rows;
    expects_ = Expects::Row;
    return afterRow();
  }

  Step takeRow(std::string_view map) {
    auto row = decodeRow(map);
    if (!row.ok()) return row.error();
    --rows_left_;
    if (*row) {
      row_memory_ += memoryOf(**row);
      if (row_memory_ > kMaxRowMemory)
        return Error{Code::TooLarge, "push/pull: expected rows of at most " + std::to_string(kMaxRowMemory) +
                                         " bytes of memory, got more"};
      exchange_.rows.push_back(**std::move(row));
    }
    return afterRow();
  }

  Step afterRow() {
    if (rows_left_ > 0) return kMore;
    return expectUserData(std::move(exchange_), head_.user_bytes);
  }

  Step expectUserData(StreamMessage message, std::size_t size) {
    message_ = std::move(message);
    user_left_ = size;
    expects_ = Expects::UserData;
    return kMore;
  }

  Step skipUserData() {
    const auto skipped = std::min(user_left_, pending_.size() - at_);
    user_left_ -= skipped;
    pending_.clear();
    at_ = 0;
    if (user_left_ > 0) return kMore;
    return std::optional<StreamMessage>(std::move(message_));
  }

  std::string pending_;  ///< what has come and is not read
  std::size_t at_ = 0;   ///< read up to here
  ValueScanner scanner_;
  Expects expects_ = Expects::Type;
  MessageType type_ = MessageType::Ping;
  PushPull exchange_;
  PushPullHead head_;
  std::size_t rows_left_ = 0;
  std::size_t row_memory_ = 0;
  std::size_t user_left_ = 0;
  StreamMessage message_;  ///< whole but for its user data
};

namespace {

constexpr std::size_t kBoxHead = 5;  // type byte and length
/// Compressed bytes decoded at a time: what they stand for is some 200 KiB at most.
constexpr std::size_t kSlice = 64;

std::string boxHeader(std::size_t size) {
  std::string header{static_cast<char>(MessageType::Encrypt)};
  for (const unsigned shift : {24U, 16U, 8U, 0U}) header += static_cast<char>(size >> shift & 0xffU);
  return header;
}

Error refusedBox(std::size_t size) {
  return {Code::TooLarge, "stream: expected an encrypted message of at most " + std::to_string(kMaxBox) +
                              " bytes, got " + std::to_string(size)};
}

bool isType(char byte, MessageType type) { return byte == static_cast<char>(type); }

}  // namespace

Result<std::string> encodeStream(const WireSettings& settings, const StreamMessage& message, StreamSide us) {
  auto bytes = encodeForStream(message);
  if (settings.compress) bytes = compressed(bytes);
  if (settings.verify_outgoing && !settings.keys.empty()) {
    const auto size = boxSize(settings.encryption_version, bytes.size());
    if (size > kMaxBox) return refusedBox(size);
    auto header = boxHeader(size);
    bytes = header + settings.keys.seal(settings.encryption_version, bytes, header + settings.label, settings.nonces());
  }
  return us == StreamSide::Initiator ? labelHeader(settings.label) + bytes : bytes;
}

/// The state of a decoder: which layer is due, and the bytes of a layer that is not whole.
class StreamDecoder::Layers {
 public:
  using Step = Result<std::optional<StreamMessage>>;

  Layers(const WireSettings& settings, StreamSide us)
      : settings_(settings), us_(us), due_(us == StreamSide::Listener ? Due::Label : Due::First) {}

  Step feed(std::string_view bytes) {
    started_ = started_ || !bytes.empty();
    if (due_ == Due::Message) return parser_.feed(bytes);
    buffer_.append(bytes);
    if (due_ == Due::Label) {
      const auto done = takeLabel();
      if (!done.ok()) return done.error();
    }
    if (due_ == Due::First && !buffer_.empty()) {
      const auto done = takeFirst();
      if (!done.ok()) return done.error();
    }
    if (due_ == Due::Box) return takeBox();
    if (due_ == Due::Compress) return takeCompress();
    if (due_ == Due::Message) return parser_.feed(std::exchange(buffer_, {}));
    return std::optional<StreamMessage>();
  }

  [[nodiscard]] const std::string& refusal() const noexcept { return refusal_; }
  [[nodiscard]] bool started() const noexcept { return started_; }

 private:
  enum class Due : std::uint8_t { Label, First, Box, Compress, Message };

  /// An error that a listener answers.
  Error refuse(Error why) {
    if (us_ == StreamSide::Listener) refusal_ = why.text;
    return why;
  }

  Result<void> takeLabel() {
    if (buffer_.empty()) return {};
    const Error refused{Code::PermissionDenied, "stream: the label is missing or differs from gossip.label"};
    if (buffer_[0] != kLabelByte) {
      if (!settings_.label.empty() && !settings_.skip_inbound_label_check) return refused;
      due_ = Due::First;
      return {};
    }
    const auto header = labelHeader(settings_.label);
    if (header.empty() || settings_.skip_inbound_label_check) return refused;
    if (!buffer_.starts_with(std::string_view(header).substr(0, buffer_.size()))) return refused;
    if (buffer_.size() < header.size()) return {};
    buffer_.erase(0, header.size());
    due_ = Due::First;
    return {};
  }

  Result<void> takeFirst() {
    if (isType(buffer_[0], MessageType::Encrypt)) {
      if (settings_.keys.empty())
        return refuse(
            {Code::Unsupported, "stream: the message is encrypted, but gossip.secret_key is not set on this node"});
      due_ = Due::Box;
      return {};
    }
    if (!settings_.keys.empty() && settings_.verify_incoming)
      return refuse(
          {Code::Unauthenticated, "stream: the message is not encrypted, but gossip.secret_key is set on this node"});
    due_ = isType(buffer_[0], MessageType::Compress) ? Due::Compress : Due::Message;
    return {};
  }

  Step takeBox() {
    if (buffer_.size() < kBoxHead) return std::optional<StreamMessage>();
    std::size_t size = 0;
    for (std::size_t i = 1; i < kBoxHead; ++i) size = size << 8U | static_cast<std::uint8_t>(buffer_[i]);
    if (size > kMaxBox) return refuse(refusedBox(size));
    if (buffer_.size() < kBoxHead + size) return std::optional<StreamMessage>();
    const std::string_view whole(buffer_);
    auto plain = settings_.keys.open(whole.substr(kBoxHead, size), boxHeader(size) + settings_.label);
    if (!plain.ok()) return refuse(std::move(plain).error());
    buffer_ = *std::move(plain);
    const bool packed = !buffer_.empty() && isType(buffer_[0], MessageType::Compress);
    return complete(packed ? takeCompress() : parser_.feed(buffer_));
  }

  Step takeCompress() {
    const auto rest = std::string_view(buffer_).substr(1);
    const auto size = scanner_.scan(rest);
    if (!size.ok()) return refuse(size.error());
    if (scanner_.least() > kMaxBox)
      return refuse({Code::TooLarge, "stream: the compressed data exceeds the size limit"});
    if (!*size) return std::optional<StreamMessage>();
    const auto packed = compressedBuffer(rest.substr(0, **size));
    if (!packed.ok()) return refuse(packed.error());
    return complete(inflate(*packed));
  }

  /// Feeds the parser with what the bytes stand for, never holding it as a whole. The message counts only where all of
  /// it can be decompressed.
  Step inflate(std::string_view packed) {
    LzwDecoder decoder(kMaxInflated);
    std::optional<StreamMessage> message;
    std::string plain;
    for (; !packed.empty(); packed.remove_prefix(std::min(kSlice, packed.size()))) {
      plain.clear();
      auto decoded = decoder.feed(packed.substr(0, kSlice), plain);
      if (!decoded.ok()) return refuse(std::move(decoded).error());
      if (message) continue;
      auto step = parser_.feed(plain);
      if (!step.ok()) return step;
      message = *std::move(step);
    }
    if (!decoder.ended()) return refuse({Code::InvalidArgument, "stream: the compressed data is truncated"});
    return message;
  }

  /// No more can come in a layer that is whole.
  static Step complete(Step step) {
    if (!step.ok() || *step) return step;
    return Error{Code::InvalidArgument, "stream: the message is truncated"};
  }

  const WireSettings& settings_;
  StreamSide us_;
  Due due_;
  bool started_ = false;
  std::string buffer_;
  ValueScanner scanner_;
  StreamParser parser_;
  std::string refusal_;
};

StreamDecoder::StreamDecoder(const WireSettings& settings, StreamSide us)
    : layers_(std::make_unique<Layers>(settings, us)) {}
StreamDecoder::~StreamDecoder() = default;
StreamDecoder::StreamDecoder(StreamDecoder&&) noexcept = default;

Result<std::optional<StreamMessage>> StreamDecoder::feed(std::string_view bytes) { return layers_->feed(bytes); }
const std::string& StreamDecoder::refusal() const noexcept { return layers_->refusal(); }
bool StreamDecoder::started() const noexcept { return layers_->started(); }

}  // namespace sse::gossip
