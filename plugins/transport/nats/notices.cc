#include "transport/nats/notices.h"

#include <utility>
#include <vector>

#include "sse/messages.h"

namespace sse::nats {
namespace {

constexpr const char* kRefused = "nats-presence-refused";
constexpr Duration kDeaf{3'000};   ///< the node resubscribes after this long without a notice
constexpr Duration kOver{10'000};  ///< a permission error counts as resolved if it does not recur for this long

}  // namespace

/// These subjects have no dot, so they cannot overlap with a stream's subjects, which are `<name>.>`.
Notices::Notices(Host& host, const std::string& stream)
    : host_(host),
      subject_(stream + "-presence"),
      lookup_subject_(stream + "-lookup"),
      sending_(host.bus().subscribe<NoticeSent>([this](const NoticeSent& notice) { send(notice.text); })) {
  lookups_sending_ = host.bus().subscribe<LookupSent>([this](const LookupSent& lookup) {
    if (connection_) connection_->send(Message(lookup_subject_, "", lookup.text));
  });
}

void Notices::use(std::shared_ptr<Connection> connection) {
  arriving_.cancel();
  lookups_arriving_.cancel();
  connection_ = std::move(connection);
  if (connection_ && host_.bus().wanted(NoticeArrived::kTopic)) listen();
  if (connection_ && host_.bus().wanted(LookupArrived::kTopic)) listenToLookups();
}

void Notices::listenToLookups() {
  lookups_arriving_ = connection_->listen(lookup_subject_, [this](const std::vector<Message>& messages) {
    for (const auto& message : messages) host_.bus().publish(LookupArrived{std::string(message.data())});
  });
}

void Notices::listen() {
  heard_ = host_.loop().now();
  arriving_ = connection_->listen(subject_, [this](const std::vector<Message>& messages) {
    heard_ = host_.loop().now();
    for (const auto& message : messages) host_.bus().publish(NoticeArrived{std::string(message.data())});
  });
}

void Notices::send(const std::string& text) {
  forgetRefusals();
  if (!connection_) return;
  if (host_.loop().now() > heard_ + kDeaf) listen();
  connection_->send(Message(subject_, "", text));
}

bool Notices::forbidden(std::string_view text) {
  if (text.find('"' + lookup_subject_ + '"') != std::string_view::npos) return true;
  const auto subject = '"' + subject_ + '"';
  const auto place = text.find(subject);
  if (place == std::string_view::npos) return false;
  // Cut off the subscription ID that may follow the subject.
  const std::string refusal(text.substr(0, place + subject.size()));
  if (!refusals_.insert_or_assign(refusal, host_.loop().now()).second) return true;
  const std::string problem = "presence is not shared between nodes, because the NATS user lacks a permission";
  host_.log().write(Level::Warning, kRefused, problem, {{"what", refusal}});
  warnings_.tell(host_, {kRefused, problem + ": " + refusal, refusal});
  return true;
}

void Notices::forgetRefusals() {
  std::erase_if(refusals_, [this](const auto& refusal) {
    const bool over = host_.loop().now() > refusal.second + kOver;
    if (over) warnings_.withdraw(kRefused, refusal.first);
    return over;
  });
}

}  // namespace sse::nats
