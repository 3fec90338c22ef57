#pragma once

#include "channel/submission.h"
#include "sse/event.h"

namespace sse::channel {

/// Keeps the events of input plugins in order within one batch. An input retries an event that was temporarily
/// rejected, so its later events must be rejected too, or they would overtake that one. Lives for one pass over a
/// batch. [any]
class InputBarrier {
 public:
  /// Call this for a submission that was temporarily rejected.
  void noteRejected(const Submission& submission) {
    if (isOfInput(submission)) first_ = &submission;
  }

  /// Returns true if the submission must wait for an earlier one, whose error it then receives.
  bool rejects(Submission& submission) const {
    if (first_ == nullptr || !isOfInput(submission)) return false;
    submission.problem = first_->problem;
    return true;
  }

 private:
  static bool isOfInput(const Submission& submission) {
    return idempotencyKeyIn(submission.entry->idempotency()).starts_with(kInputKey);
  }

  const Submission* first_ = nullptr;
};

}  // namespace sse::channel
