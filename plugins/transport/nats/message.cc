#include "transport/nats/message.h"

#include <cstring>
#include <mutex>
#include <new>
#include <string_view>
#include <vector>

namespace sse::nats {
namespace {

constexpr std::size_t kFrame = std::string_view("NATS/1.0\r\n\r\n").size();  ///< fixed size of a header block

/// Frees messages in batches, because the library wakes a thread whenever a message is freed. [any]
class Spent {
 public:
  void add(natsMsg* message) {
    const std::lock_guard lock(mutex_);
    messages_.push_back(message);
    bytes_ += natsMsg_GetDataLength(message);
    if (messages_.size() >= kLimit || bytes_ >= kMaxBytes) free();
  }

 private:
  static constexpr std::size_t kLimit = 256;
  static constexpr int kMaxBytes = 64 << 10;
  void free() {
    for (auto* message : messages_) natsMsg_Destroy(message);
    messages_.clear();
    bytes_ = 0;
  }

  std::mutex mutex_;
  std::vector<natsMsg*> messages_;
  int bytes_ = 0;
};

std::string_view textOf(const char* text) { return text == nullptr ? std::string_view() : text; }

}  // namespace

Message::Message(const std::string& subject, const std::string& reply, std::string_view data) : size_(data.size()) {
  // Freeing a message requires an initialized library, and no connection may have initialized it yet.
  [[maybe_unused]] static const auto begun = nats_Open(-1);
  natsMsg* message = nullptr;
  const auto* to = reply.empty() ? nullptr : reply.c_str();
  const auto outcome = natsMsg_Create(&message, subject.c_str(), to, data.data(), static_cast<int>(data.size()));
  if (outcome != NATS_OK) throw std::bad_alloc();
  message_.reset(message);
}

void Message::set(const char* name, const std::string& value) {
  if (natsMsgHeader_Set(message_.get(), name, value.c_str()) != NATS_OK) throw std::bad_alloc();
  size_ += (size_ == data().size() ? kFrame : 0) + std::strlen(name) + value.size() + std::strlen(": \r\n");
}

void Message::Free::operator()(natsMsg* message) const {
  // Never destroyed: threads of the library may still free messages while the program exits.
  static auto* const spent = new Spent;
  spent->add(message);
}

std::string_view Message::subject() const { return textOf(natsMsg_GetSubject(message_.get())); }

std::string_view Message::reply() const { return textOf(natsMsg_GetReply(message_.get())); }

std::string_view Message::data() const {
  return {natsMsg_GetData(message_.get()), static_cast<std::size_t>(natsMsg_GetDataLength(message_.get()))};
}

std::string_view Message::header(const char* name) const {
  const char* value = nullptr;
  return natsMsgHeader_Get(message_.get(), name, &value) == NATS_OK ? textOf(value) : std::string_view();
}

}  // namespace sse::nats
