#include "bus/message_bus.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <exception>
#include <mutex>
#include <utility>
#include <vector>

namespace sse::bus {

/// One handler of one topic. Belongs to the control thread.
struct Subscription {
  std::string owner;
  std::function<void(const void*)> handler;
  std::uint64_t since = 0;  ///< number of the first message it gets
  bool active = true;       ///< false once its registration has ended
  bool failed = false;      ///< it has thrown, and that was logged
};

/// A topic and who subscribed to it. `name` and `next` never change after linking.
struct Topic {
  std::string name;
  Topic* next = nullptr;
  std::atomic<std::uint32_t> subscribers{0};                 ///< [any]
  std::vector<std::shared_ptr<Subscription>> subscriptions;  ///< in order of subscribing. [control]
};

/// The topics anybody ever subscribed to: lists by the length of the name. They only grow, so they are read without a
/// lock.
class TopicList {
 public:
  TopicList() = default;

  ~TopicList() {
    for (const auto& first : firsts_) {
      for (Topic* topic = first.load(); topic != nullptr;) {
        const std::unique_ptr<Topic> gone(topic);
        topic = gone->next;
      }
    }
  }

  TopicList(const TopicList&) = delete;
  TopicList& operator=(const TopicList&) = delete;

  /// The topic of that name, or nullptr. [any]
  [[nodiscard]] Topic* find(std::string_view name) const {
    Topic* topic = firsts_[name.size() % kLists].load(std::memory_order_acquire);
    while (topic != nullptr && topic->name != name) topic = topic->next;
    return topic;
  }

  /// The same; makes it where there is none. [control]
  Topic& get(std::string_view name) {
    if (Topic* found = find(name)) return *found;
    auto fresh = std::make_unique<Topic>();
    fresh->name = name;
    auto& first = firsts_[name.size() % kLists];
    fresh->next = first.load();
    first.store(fresh.get(), std::memory_order_release);
    return *fresh.release();
  }

 private:
  static constexpr std::size_t kLists = 32;
  std::array<std::atomic<Topic*>, kLists> firsts_{};
};

/// Queue, topics and handlers of one bus. Shared by the bus, its facades and, weakly, by posted drains and by
/// registrations, which may outlive the bus.
class MessageBus::State : public std::enable_shared_from_this<MessageBus::State> {
 public:
  State(Loop& loop, Metrics& metrics, Logger& log, OnFailure on_failure, std::size_t capacity)
      : loop_(loop),
        metrics_(metrics),
        log_(log),
        on_failure_(std::move(on_failure)),
        capacity_(capacity),
        queued_(metrics.gauge("sse_bus_queued", "bus messages waiting for the control thread")),
        published_(
            metrics.counter("sse_bus_published_total", "messages on the node's internal bus that had a receiver")),
        dropped_(metrics.counter("sse_bus_dropped_total", "bus messages dropped because the queue was full")) {}

  /// [any]
  [[nodiscard]] bool wanted(std::string_view topic) const {
    const Topic* found = topics_.find(topic);
    return found != nullptr && found->subscribers.load() > 0;
  }

  /// Queues the message unless nobody subscribed to its topic. [any]
  void publish(std::string_view topic, std::shared_ptr<const void> message) {
    Topic* found = topics_.find(topic);
    if (found == nullptr || found->subscribers.load() == 0) return;
    {
      const std::lock_guard lock(mutex_);
      if (queue_.size() >= capacity_) {
        dropped_.add();
        ++unreported_;
        return;
      }
      queue_.push_back({found, next_number_++, std::move(message)});
      published_.add();
      queued_.set(static_cast<std::int64_t>(queue_.size()));
      if (std::exchange(posted_, true)) return;
    }
    loop_.post([weak = weak_from_this()] {
      if (const auto state = weak.lock()) state->drain();
    });
  }

  /// [control]
  Registration subscribe(std::string_view owner, std::string_view topic, std::function<void(const void*)> handler) {
    Topic& found = topics_.get(topic);
    auto subscription = std::make_shared<Subscription>();
    subscription->owner = owner;
    subscription->handler = std::move(handler);
    {
      const std::lock_guard lock(mutex_);
      subscription->since = next_number_;
    }
    (void)failuresOf(subscription->owner);  // rates do not see the first of what was not there
    found.subscriptions.push_back(subscription);
    found.subscribers.fetch_add(1);
    return Registration(
        std::shared_ptr<void>(subscription.get(), [weak = weak_from_this(), &found, subscription](void*) {
          if (const auto state = weak.lock()) state->end(found, *subscription);
        }));
  }

 private:
  struct Queued {
    Topic* topic;
    std::uint64_t number;
    std::shared_ptr<const void> message;
  };

  void drain() {
    std::vector<Queued> batch;
    std::uint64_t dropped = 0;
    {
      const std::lock_guard lock(mutex_);
      batch.swap(queue_);
      dropped = std::exchange(unreported_, 0);
      posted_ = false;
      queued_.set(0);
    }
    for (const auto& queued : batch) deliver(queued);
    if (dropped > 0) reportDropped(dropped);
  }

  void deliver(const Queued& queued) {
    Topic& topic = *queued.topic;
    delivering_ = true;
    // By index: a handler may subscribe, which moves the list.
    for (std::size_t i = 0; i < topic.subscriptions.size(); ++i) {
      const auto subscription = topic.subscriptions[i];
      if (subscription->active && subscription->since <= queued.number) {
        call(topic, *subscription, queued.message.get());
      }
    }
    delivering_ = false;
    for (Topic* ended : std::exchange(ended_, {})) sweep(*ended);
  }

  void call(const Topic& topic, Subscription& subscription, const void* message) {
    try {
      subscription.handler(message);
    } catch (const std::exception& error) {
      failed(topic, subscription, error.what());
    } catch (...) {
      failed(topic, subscription, "an exception of an unknown type");
    }
  }

  Counter& failuresOf(const std::string& owner) {
    return metrics_.counter("sse_bus_handler_failures_total", "exceptions thrown by bus message handlers",
                            {{"owner", owner}});
  }

  void failed(const Topic& topic, Subscription& subscription, std::string_view what) {
    failuresOf(subscription.owner).add();
    // A handler that throws once tends to throw for each message: the counter tells how often.
    if (!std::exchange(subscription.failed, true)) {
      log_.write(Level::Error, "bus-handler-failed", "a message handler threw an exception",
                 {{"owner", subscription.owner}, {"topic", topic.name}, {"what", std::string(what)}});
    }
    if (on_failure_) on_failure_(subscription.owner, what);
  }

  void end(Topic& topic, Subscription& subscription) {
    subscription.active = false;
    topic.subscribers.fetch_sub(1);
    if (delivering_) {
      ended_.push_back(&topic);
    } else {
      sweep(topic);
    }
  }

  void sweep(Topic& topic) {
    std::vector<std::shared_ptr<Subscription>> gone;
    std::erase_if(topic.subscriptions, [&gone](const auto& subscription) {
      if (subscription->active) return false;
      gone.push_back(subscription);
      return true;
    });
    // A handler may hold registrations: it is destroyed only now, when the list is whole again.
    for (const auto& subscription : gone) subscription->handler = nullptr;
  }

  void reportDropped(std::uint64_t count) {
    log_.write(Level::Error, "bus-queue-full",
               "internal messages were dropped because the control thread is too far behind",
               {{"count", std::to_string(count)}, {"capacity", std::to_string(capacity_)}});
    if (on_failure_) on_failure_("bus", "internal messages were dropped because the control thread is too far behind");
  }

  Loop& loop_;
  Metrics& metrics_;
  Logger& log_;
  const OnFailure on_failure_;
  const std::size_t capacity_;
  Gauge& queued_;
  Counter& published_;
  Counter& dropped_;
  TopicList topics_;
  bool delivering_ = false;    ///< [control]
  std::vector<Topic*> ended_;  ///< topics with subscriptions that ended during a delivery. [control]

  std::mutex mutex_;
  std::vector<Queued> queue_;
  std::uint64_t next_number_ = 0;
  std::uint64_t unreported_ = 0;
  bool posted_ = false;
};

namespace {

class OwnedBus final : public Bus {
 public:
  OwnedBus(std::shared_ptr<MessageBus::State> state, std::string owner)
      : state_(std::move(state)), owner_(std::move(owner)) {}

  [[nodiscard]] bool wanted(std::string_view topic) const override { return state_->wanted(topic); }

 protected:
  void publishAny(std::string_view topic, std::shared_ptr<const void> message) override {
    state_->publish(topic, std::move(message));
  }
  Registration subscribeAny(std::string_view topic, std::function<void(const void*)> handler) override {
    return state_->subscribe(owner_, topic, std::move(handler));
  }

 private:
  const std::shared_ptr<MessageBus::State> state_;
  const std::string owner_;
};

}  // namespace

MessageBus::MessageBus(Loop& loop, Metrics& metrics, Logger& log, OnFailure on_failure, std::size_t capacity)
    : state_(std::make_shared<State>(loop, metrics, log, std::move(on_failure), capacity)) {}

MessageBus::~MessageBus() = default;

std::unique_ptr<Bus> MessageBus::forOwner(std::string owner) {
  return std::make_unique<OwnedBus>(state_, std::move(owner));
}

bool MessageBus::wanted(std::string_view topic) const { return state_->wanted(topic); }

void MessageBus::publishAny(std::string_view topic, std::shared_ptr<const void> message) {
  state_->publish(topic, std::move(message));
}

Registration MessageBus::subscribeAny(std::string_view topic, std::function<void(const void*)> handler) {
  return state_->subscribe("core", topic, std::move(handler));
}

}  // namespace sse::bus
