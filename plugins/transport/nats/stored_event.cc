#include "transport/nats/stored_event.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "transport/nats/names.h"

namespace sse::nats {
namespace {

constexpr const char* kOrigin = "Sse";
constexpr const char* kClient = "Sse-Client";
constexpr const char* kChannels = "Sse-Channels";
constexpr const char* kId = "Sse-Id";
constexpr const char* kKey = "Nats-Msg-Id";
constexpr const char* kContent = "Sse-Content";
constexpr unsigned kPackKind = 128;   ///< identifies a pack, in place of an EventKind
constexpr std::size_t kKeyName = 16;  ///< leading bytes of `idempotency` for the key; the rest is for the content

std::string contentOf(std::string_view idempotency) {
  return hexOf(idempotency.substr(std::min(idempotency.size(), kKeyName)));
}

/// The header `Sse`: `<kind>.<node>.<ticket>`.
struct Mark {
  unsigned kind = 0;
  Publish publish;

  [[nodiscard]] std::string header() const {
    return std::to_string(kind) + "." + std::string(text(publish.node)) + "." + std::to_string(publish.ticket);
  }
};

std::optional<Mark> markOf(std::string_view text) {
  Mark mark;
  const char* const begin = text.data();
  const char* const end = begin + text.size();
  const auto kind = std::from_chars(begin, end, mark.kind);
  const auto node = static_cast<std::size_t>(kind.ptr - begin) + 1;
  if (kind.ec != std::errc() || text.size() <= node + mark.publish.node.size()) return std::nullopt;
  std::copy_n(text.begin() + static_cast<std::ptrdiff_t>(node), mark.publish.node.size(), mark.publish.node.begin());
  const auto ticket = begin + node + mark.publish.node.size() + 1;
  if (ticket < end) std::from_chars(ticket, end, mark.publish.ticket);
  return mark;
}

/// Whether this version knows `kind` and expects it in such a message. `shared` means that the message is on the
/// subject for broadcasts and events with several channels, and `listed` that it has a channel list.
bool isKnown(unsigned kind, bool shared, bool listed) {
  if (kind == static_cast<unsigned>(EventKind::Broadcast)) return shared && !listed;
  if (kind == static_cast<unsigned>(EventKind::Several)) return shared && listed;
  if (kind == static_cast<unsigned>(EventKind::Restricted)) return shared == listed;
  return kind < static_cast<unsigned>(EventKind::Hole) && !shared;
}

/// Encodes all channels of an event as a space-separated header value.
std::string listOf(const EventView& event) {
  auto list = headerPart(event.channel);
  forEachName(event.more_channels, [&list](std::string_view name) { list.append(" ").append(headerPart(name)); });
  return list;
}

/// Converts a payload that another program has published into the `data` lines of an event.
std::string dataLines(std::string_view text) {
  std::string lines;
  lines.reserve(text.size() + 8);
  for (;;) {
    const auto end = text.find_first_of("\r\n");
    lines.append("data: ").append(text.substr(0, end)).append("\n");
    if (end == std::string_view::npos) return lines;
    text.remove_prefix(end + (text.substr(end).starts_with("\r\n") ? 2 : 1));
  }
}

/// Whether the event's channels are stored in the header Sse-Channels.
bool isListed(const EventView& event) { return !event.more_channels.empty(); }

/// An EventKind::Several with only one channel is stored as EventKind::Channel, which older versions also understand.
EventKind kindOf(const EventView& event) {
  return event.kind == EventKind::Several && !isListed(event) ? EventKind::Channel : event.kind;
}

}  // namespace

std::string subjectOf(const std::string& stream, std::string_view channel) {
  return stream + ".c." + subjectPart(channel);
}

std::string sharedOf(const std::string& stream) { return stream + ".b"; }

std::string subjectOf(const std::string& stream, const EventView& event) {
  const bool shared = isListed(event) || event.kind == EventKind::Broadcast;
  return shared ? sharedOf(stream) : subjectOf(stream, event.channel);
}

/// The error has the form `Permissions Violation for Publish to "sse.c.news"`.
bool forbids(std::string_view text, std::string_view subject) {
  constexpr std::string_view kBegin = " for Publish to \"";
  const auto place = text.find(kBegin);
  if (place == std::string_view::npos) return false;
  text.remove_prefix(place + kBegin.size());
  return text.ends_with('"') ? text.substr(0, text.size() - 1) == subject : subject.starts_with(text);
}

std::string marksOf(const std::string& stream) { return stream + ".x"; }

bool isDeletion(const Message& stored) {
  const auto mark = markOf(stored.header(kOrigin));
  return mark && mark->kind == static_cast<unsigned>(EventKind::DeleteChannel);
}

bool hasContent(const Message& stored, std::string_view idempotency) {
  return stored.header(kContent) == contentOf(idempotency);
}

Message stored(const std::string& stream, const EventView& event, const Publish& publish, const std::string& reply) {
  Message message(subjectOf(stream, event), reply, event.body);
  message.set(kOrigin, Mark{static_cast<unsigned>(kindOf(event)), publish}.header());
  if (isListed(event)) message.set(kChannels, listOf(event));
  if (!event.client.empty()) message.set(kClient, headerPart(event.client));
  if (!event.publisher_id.empty()) message.set(kId, headerPart(event.publisher_id));
  if (!event.idempotency.empty()) {
    message.set(kKey, hexOf(event.idempotency.substr(0, kKeyName)));
    message.set(kContent, contentOf(event.idempotency));
  }
  if (event.kind == EventKind::DeleteChannel) message.set("Nats-Rollup", "sub");
  return message;
}

Message storedPack(const std::string& stream, const EventView& pack, const Publish& publish, const std::string& reply) {
  Message message(subjectOf(stream, pack), reply, pack.body);
  message.set(kOrigin, Mark{kPackKind, publish}.header());
  return message;
}

StoredEvents::StoredEvents(std::string stream, const Tag& log, Layout layout)
    : prefix_(std::move(stream) + "."), log_(log), layout_(layout), texts_(std::make_shared<Texts>()) {}

std::string_view StoredEvents::keep(std::string_view part) {
  if (part.find('=') == std::string_view::npos) return part;
  return texts_->others.emplace_back(textOf(part));
}

/// Sets the channels of an event from `list`, the value of the header Sse-Channels.
void StoredEvents::setChannels(EventView& event, std::string_view list) {
  const auto end = std::min(list.find(' '), list.size());
  event.channel = keep(list.substr(0, end));
  if (end == list.size()) return;
  std::string more(list.substr(end + 1));
  std::ranges::replace(more, ' ', '\n');
  event.more_channels = texts_->others.emplace_back(textOf(more + "\n"));
}

/// Restores `event.idempotency` from the headers if it holds a mark, such as a run's metadata, or the idempotency key
/// of an event from an input plugin.
void StoredEvents::setMark(EventView& event, const Message& message) {
  constexpr std::size_t kContentOfKey = 16;  // hex digits of Sse-Content for an ordinary idempotency key
  const auto content = message.header(kContent);
  if (content.size() <= kContentOfKey && !message.header(kKey).starts_with(hexOf(kInputKey))) return;
  auto whole = bytesOf(std::string(message.header(kKey)).append(content));
  if (whole.size() == kKeyName + content.size() / 2) event.idempotency = texts_->others.emplace_back(std::move(whole));
}

std::optional<Publish> StoredEvents::add(std::uint64_t number, Message given) {
  const auto& message = texts_->messages.emplace_back(std::move(given));
  const auto subject = message.subject().substr(std::min(prefix_.size(), message.subject().size()));
  const bool shared = subject == "b";
  const bool of_channel = subject.starts_with("c.");
  const auto mark = markOf(message.header(kOrigin));
  if (!mark && !shared && !of_channel) return std::nullopt;

  const auto kind = mark ? mark->kind : static_cast<unsigned>(shared ? EventKind::Broadcast : EventKind::Channel);
  const auto publish = mark ? std::optional(mark->publish) : std::nullopt;
  if (kind == kPackKind && of_channel && layout_.packs) {
    EventView record;
    record.id = {log_, layout_.numberOf(number)};
    record.channel = keep(subject.substr(2));
    record.body = message.data();
    pack::unpack(record, batch_.events);
    bytes_ += record.body.size();
    return publish;
  }
  const auto list = mark && shared ? message.header(kChannels) : std::string_view();
  if (!(shared || of_channel) || !isKnown(kind, shared, !list.empty())) {
    addLost(number);
    return publish;
  }
  auto& event = batch_.events.emplace_back();
  event.id = {log_, layout_.numberOf(number)};
  event.kind = static_cast<EventKind>(kind);
  if (of_channel) event.channel = keep(subject.substr(2));
  if (!list.empty()) setChannels(event, list);
  event.client = keep(message.header(kClient));
  event.publisher_id = keep(message.header(kId));
  event.body = mark ? message.data() : std::string_view(texts_->others.emplace_back(dataLines(message.data())));
  if (mark) setMark(event, message);
  bytes_ += event.body.size() + event.idempotency.size();
  return publish;
}

void StoredEvents::dropLast() {
  bytes_ -= last().body.size() + last().idempotency.size();
  batch_.events.pop_back();
  texts_->messages.pop_back();
}

void StoredEvents::addLost(std::uint64_t number) {
  auto& event = batch_.events.emplace_back();
  event.id = {log_, layout_.numberOf(number)};
  event.kind = EventKind::Hole;
}

EventBatch StoredEvents::take() {
  batch_.storage = std::exchange(texts_, std::make_shared<Texts>());
  bytes_ = 0;
  return std::exchange(batch_, {});
}

}  // namespace sse::nats
