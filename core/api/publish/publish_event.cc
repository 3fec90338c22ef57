#include "api/publish/publish_event.h"

#include <algorithm>

#include "api/publish/been_to.h"
#include "base/utf8.h"
#include "http/charset.h"
#include "http/form.h"
#include "http/json_scanner.h"
#include "http/uri.h"
#include "publish/body_cutter.h"
#include "publish/publication.h"

namespace sse::api {
namespace {

constexpr const char* kTakenAsText =
    "the whole body was published as text, because Content-Type is text/plain; to publish the event that it describes, "
    "send application/json";
constexpr const char* kTakenAsWhole =
    "the whole form was published as text, because it has no field named data; to publish one field, name it data";
constexpr const char* kTakenAsForm =
    "only the text after data= was published, because the body was parsed as a form; to publish the whole body, send "
    "text/plain";

/// Turns the body of an original node into that of any publisher. Its encoder writes null both for data that is null
/// and for no data; beside a retry it means no data.
void normalise(http::PublishBody& body) {
  if (body.id && !publish::checkId(*body.id)) body.id.reset();
  if (body.event && (body.event->empty() || *body.event == "message")) body.event.reset();
  if (body.retry_ms == 0) body.retry_ms.reset();
  if (body.retry_ms && body.data == "null") body.data.reset();
  if (!body.retry_ms && !body.data) body.data = "null";
}

/// A body whose `been_to` names a node was written by an original node, and is read as such.
Result<void> takeBeenTo(http::PublishBody& body, PublishEvent& out) {
  const auto been_to = readBeenTo(body.been_to_span, {});
  if (!been_to) return been_to.error();
  if (!been_to->from_node) return {};
  out.been_to = body.been_to_span;
  normalise(body);
  return {};
}

/// For data that does not stand in the body as it is published.
void keepData(std::string data, PublishEvent& out) {
  out.kept = std::make_unique<const std::string>(std::move(data));
  out.data = *out.kept;
}

/// Moves what was found into `out`, checked.
Result<void> takeFound(http::PublishBody& found, PublishEvent& out) {
  if (found.id) {
    if (auto checked = publish::checkId(*found.id); !checked) return checked.error();
    out.id = std::move(*found.id);
  }
  if (found.event) {
    if (auto checked = publish::checkEvent(*found.event); !checked) return checked.error();
    out.event = std::move(*found.event);
  }
  out.data = found.data;
  if (found.text) keepData(std::move(*found.text), out);
  out.retry_ms = found.retry_ms;
  if (found.channel) out.channel = std::move(*found.channel);
  out.lists_channels = !found.channel && !found.channels.empty();
  if (out.lists_channels) {
    out.channel = std::move(found.channels.front());
    out.more_channels.assign(std::move_iterator(found.channels.begin() + 1), std::move_iterator(found.channels.end()));
    out.restricted = found.restricted;
  }
  out.ignored = std::move(found.ignored);
  return {};
}

Result<PublishEvent> parseText(std::string_view text) {
  if (!base::validUtf8(text)) return invalid("body: expected UTF-8, or another charset named in Content-Type");
  PublishEvent out;
  out.data = text;
  return out;
}

Result<PublishEvent> parseJson(std::string_view text, Sender sender) {
  const auto read = [&](PublishEvent& out) -> Result<void> {
    auto found = http::scanPublish(text, sender == Sender::Batch);
    if (!found) return found.error();
    out.names_client = found->has_client;
    out.names_nodes = found->has_been_to;
    if (sender == Sender::OriginalNode) {
      if (auto taken = takeBeenTo(*found, out); !taken) return taken.error();
    }
    return takeFound(*found, out);
  };
  // The one variable that is returned: so the event is made in its place, and never moved.
  Result<PublishEvent> event = PublishEvent();
  if (const auto done = read(*event); !done) event = done.error();
  return event;
}

Result<PublishEvent> parseForm(std::string_view text, std::string_view charset, decltype(http::scanForm)& scan) {
  auto data = std::make_unique<std::string>();
  auto found = scan(text, charset, *data);
  if (!found) return found.error();
  PublishEvent out;
  out.kept = std::move(data);
  if (auto taken = takeFound(*found, out); !taken) return taken.error();
  return out;
}

/// The names of the fields of `blocks` that are not published.
std::vector<std::string> ignoredFields(std::string_view blocks) {
  http::PublishBody found;
  while (!blocks.empty()) {
    const auto line = blocks.substr(0, blocks.find_first_of("\r\n"));
    blocks.remove_prefix(std::min(blocks.size(), line.size() + 1));
    const auto name = line.substr(0, line.find(':'));
    if (!name.empty() && name != "event" && name != "data") found.ignore(name);
  }
  return std::move(found.ignored);
}

/// The event is written anew from its name and data, so no other line of the publisher reaches a stream.
Result<PublishEvent> parseBlock(std::string_view text) {
  publish::BodyCutter cutter(publish::BodyCutter::Kind::Blocks, text.size());
  PublishEvent out;
  for (auto rest = text; !rest.empty();) {
    const auto cut = cutter.cut(rest, false, true);
    if (!cut) return cut.error();
    rest.remove_prefix(cut->size);
    if (!cut->data) continue;
    if (out.data) return invalid("body: expected one event, got several; send one request per event, or send a batch");
    out.event = cut->event;
    keepData(std::string(*cut->data), out);
  }
  if (!out.data)
    return invalid("body: expected a line that starts with data:, because Content-Type is text/event-stream");
  out.ignored = ignoredFields(text);
  return out;
}

/// `fetch` sends a string as text/plain, unless told otherwise: then subscribers get the JSON object around the data.
Result<PublishEvent> parseNamedText(std::string_view text) {
  auto event = parseText(text);
  const bool described = beginsObject(text) && text.find("\"data\"") != std::string_view::npos;
  if (event && described) event->hint = kTakenAsText;
  return event;
}

/// A body without a media type, or with one that its client may have sent without knowing.
Result<PublishEvent> parseUnsaid(std::string_view text, Sender sender, std::string_view charset) {
  if (text.empty())
    return invalid("body: expected an event, got an empty body; to publish an empty event, send text/plain");
  if (beginsObject(text)) return parseJson(text, sender);
  if (http::isPublishForm(text)) {
    auto form = parseForm(text, charset, http::scanForm);
    const auto first_name = text.substr(0, text.find_first_of("=&"));
    if (form && first_name.find_first_of("<>\" ?/:\n") != std::string_view::npos) form->hint = kTakenAsForm;
    return form;
  }
  auto event = parseText(text);
  if (event && http::isOtherForm(text)) event->hint = kTakenAsWhole;
  return event;
}

Result<PublishEvent> parseUtf8(http::MediaType type, std::string_view text, Sender sender, std::string_view charset) {
  switch (type) {
    case http::MediaType::Json: return parseJson(text, sender);
    case http::MediaType::Text: return parseNamedText(text);
    case http::MediaType::Html: return parseText(text);
    case http::MediaType::EventStream: return parseBlock(text);
    case http::MediaType::None:
    case http::MediaType::Form: return parseUnsaid(text, sender, charset);
    case http::MediaType::Multipart: return parseForm(text, charset, http::scanMultipart);
    default:
      return Error{Code::Unsupported,
                   "content-type: expected application/json, text/plain, text/html, text/event-stream or a form"};
  }
}

}  // namespace

const char* rejectionHintOf(const PublishEvent& event) {
  const std::string_view hint = event.hint != nullptr ? event.hint : "";
  if (hint == kTakenAsText) {
    return "the whole body was used as the event's data, because Content-Type is text/plain, which is the default of "
           "fetch; to publish the event that it describes, send application/json";
  }
  if (hint == kTakenAsWhole) {
    return "the whole form was used as the event's data, because it has no field named data; to publish one field, "
           "name it data";
  }
  if (hint == kTakenAsForm) {
    return "only the text after data= was used as the event's data, because the body was parsed as a form; to publish "
           "the whole body, send text/plain";
  }
  return nullptr;
}

bool beginsObject(std::string_view text) {
  const auto first = text.find_first_not_of(" \t\r\n");
  return first != std::string_view::npos && text[first] == '{';
}

Result<PublishEvent> parsePublish(http::MediaType type, std::string_view body, Sender sender,
                                  std::string_view charset) {
  if (!http::needsConversion(body, charset)) return parseUtf8(type, body, sender, charset);
  auto converted = http::toUtf8(body, charset);
  if (!converted) return std::move(converted).error();
  auto text = std::make_unique<const std::string>(std::move(converted).value());
  auto event = parseUtf8(type, *text, sender, charset);
  if (event && !event->kept) event->kept = std::move(text);
  return event;
}

Result<channel::EntryRef> makeEntry(const PublishEvent& event, const Envelope& envelope,
                                    const publish::Filters& filters, const publish::Filters::Origin& origin) {
  const auto more = publish::joinedNames(event.more_channels);
  return filters.makeEntry({envelope.kind, envelope.channel, envelope.client, event.id, envelope.idempotency,
                            event.event, event.data, event.retry_ms, event.been_to, more},
                           origin);
}

}  // namespace sse::api
