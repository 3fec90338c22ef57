#include "bench/engine_client.h"

#include <hiredis/hiredis.h>
#include <nats/nats.h>
#include <stdexcept>

namespace sse::bench {

namespace {

constexpr const char* kOwnLog = "bare";

class RedisClient final : public EngineClient {
 public:
  explicit RedisClient(uint16_t port) : context_(redisConnect("127.0.0.1", port), redisFree) {
    if (!context_ || context_->err != 0) throw std::runtime_error("redis: no connection");
  }

  void makeLog() override {}  // the first XADD creates the stream

  void publish(const std::string& event) override {
    redisAppendCommand(context_.get(), "XADD %s * e %b", kOwnLog, event.data(), event.size());
    take();
  }

  void read(size_t count) override {
    std::string last = "0";
    for (size_t seen = 0; seen < count;) {
      redisAppendCommand(context_.get(), "XREAD COUNT 1000 BLOCK 10000 STREAMS {sse}:log %s", last.c_str());
      const Reply reply = take();
      if (reply->type != REDIS_REPLY_ARRAY) throw std::runtime_error("redis: no event for ten seconds");
      const redisReply& events = *reply->element[0]->element[1];
      seen += events.elements;
      last = events.element[events.elements - 1]->element[0]->str;
    }
  }

 private:
  using Reply = std::unique_ptr<redisReply, void (*)(void*)>;

  Reply take() {
    void* reply = nullptr;
    if (redisGetReply(context_.get(), &reply) != REDIS_OK) throw std::runtime_error("redis: the connection broke");
    return {static_cast<redisReply*>(reply), freeReplyObject};
  }

  std::unique_ptr<redisContext, void (*)(redisContext*)> context_;
};

class NatsClient final : public EngineClient {
 public:
  explicit NatsClient(uint16_t port) {
    check(natsOptions_Create(&options_));
    check(natsOptions_SetURL(options_, ("nats://127.0.0.1:" + std::to_string(port)).c_str()));
    check(natsConnection_Connect(&connection_, options_));
    check(natsConnection_JetStream(&jetstream_, connection_, nullptr));
  }

  ~NatsClient() override {
    jsCtx_Destroy(jetstream_);
    natsConnection_Destroy(connection_);
    natsOptions_Destroy(options_);
  }

  void makeLog() override {
    jsStreamConfig config;
    check(jsStreamConfig_Init(&config));
    const char* subjects[] = {kOwnLog};
    config.Name = kOwnLog;
    config.Subjects = subjects;
    config.SubjectsLen = 1;
    check(js_AddStream(nullptr, jetstream_, &config, nullptr, nullptr));
  }

  void publish(const std::string& event) override {
    check(js_Publish(nullptr, jetstream_, kOwnLog, event.data(), static_cast<int>(event.size()), nullptr, nullptr));
  }

  void read(size_t count) override {
    jsSubOptions settings;
    check(jsSubOptions_Init(&settings));
    settings.Ordered = true;
    natsSubscription* subscription = nullptr;
    check(js_SubscribeSync(&subscription, jetstream_, "sse.>", nullptr, &settings, nullptr));
    check(natsSubscription_SetPendingLimits(subscription, -1, -1));
    for (size_t seen = 0; seen < count; ++seen) {
      natsMsg* message = nullptr;
      check(natsSubscription_NextMsg(&message, subscription, 10'000));
      natsMsg_Destroy(message);
    }
    natsSubscription_Destroy(subscription);
  }

 private:
  static void check(natsStatus status) {
    if (status != NATS_OK) throw std::runtime_error(std::string("nats: ") + natsStatus_GetText(status));
  }

  natsOptions* options_ = nullptr;
  natsConnection* connection_ = nullptr;
  jsCtx* jetstream_ = nullptr;
};

}  // namespace

std::unique_ptr<EngineClient> EngineClient::connect(Engine engine, uint16_t port) {
  if (engine == Engine::Redis) return std::make_unique<RedisClient>(port);
  return std::make_unique<NatsClient>(port);
}

}  // namespace sse::bench
