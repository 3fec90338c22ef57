#include "kernel/readiness_check.h"

#include <utility>

#include "kernel/service_manager.h"

namespace sse::kernel {

using publish::NodeState;

void ReadinessCheck::run() {
  const auto readiness = parts_.ask();
  const auto state = parts_.state.load();
  if (state < NodeState::Leaving) setReason(readiness.ready ? std::string() : readiness.reason);
  ready_.set(state == NodeState::Ready && readiness.ready ? 1 : 0);
  if (state == NodeState::Ready) report(readiness);
}

std::string ReadinessCheck::reason() const {
  const std::lock_guard lock(mutex_);
  return reason_;
}

std::string ReadinessCheck::withDetails(const std::string& text) const {
  const std::lock_guard lock(mutex_);
  return text.ends_with(reason_) ? text.substr(0, text.size() - reason_.size()) + detailed_reason_ : text;
}

void ReadinessCheck::setReason(std::string reason) {
  const std::lock_guard lock(mutex_);
  reason_ = parts_.public_reason(reason);
  detailed_reason_ = std::move(reason);
}

void ReadinessCheck::report(const Readiness& readiness) {
  // Do not report "not ready" right after startup, when a plugin may still be fetching its keys, for example.
  if (!reported_ && !readiness.ready && parts_.loop.now() - started_at_ < parts_.patience) return;
  if (!manager_knows_) manager_knows_ = tellServiceManager("READY=1\n");
  if (reported_ && *reported_ == readiness.reason) return;
  const bool changed = !reported_ || reported_->empty() != readiness.ready;
  reported_ = readiness.reason;
  (void)tellServiceManager("STATUS=" + (readiness.ready ? "ready" : "not ready: " + readiness.reason));
  parts_.warnings.withdraw("not-ready");
  if (!readiness.ready) parts_.warnings.tell({"not-ready", readiness.reason, "", true}, parts_.loop.now());
  if (!changed) return;
  if (!readiness.ready) return parts_.log.write(Level::Warning, "not-ready", readiness.reason);
  const auto& node = parts_.node;
  parts_.log.write(
      Level::Info, "ready", "ready",
      {{"http_port", std::to_string(node.http_port)}, {"node", node.name}, {"tag", std::string(text(node.tag))}});
  if (parts_.on_ready) parts_.on_ready(node.http_port);
}

}  // namespace sse::kernel
