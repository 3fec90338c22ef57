#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/authorizer.h"
#include "api/publish/publish_event.h"
#include "api/request.h"
#include "sse/result.h"

namespace sse::api {

/// The parsed and validated events of `POST /publish`, one per line. A line that cannot be published fails without
/// affecting the others. A Batch cannot be moved, because its lines point into its text.
class Batch {
 public:
  struct Line {
    PublishEvent event;
    std::string_view text;
  };

  Batch() = default;
  Batch(const Batch&) = delete;
  Batch& operator=(const Batch&) = delete;

  /// Parses the request body. The lines point into the body until `keepText` is called. Returns Code::Unsupported if
  /// the body is neither JSON nor NDJSON. [any]
  Result<void> read(const Request& request);
  /// Copies the text, for a batch that outlives its request. [any]
  void keepText();
  /// The channels that the lines name, each once, in the order of the lines. [any]
  [[nodiscard]] std::vector<std::string_view> channels() const;
  /// Replaces each line that has a forbidden channel with an error, and returns a decision that allows the other lines.
  /// If no channel is allowed, returns the decision that rejects the batch. `verdicts` must cover every channel. [any]
  const Decision& divide(const Verdicts& verdicts);
  [[nodiscard]] const std::vector<Result<Line>>& lines() const { return lines_; }

 private:
  std::vector<Result<Line>> lines_;
  std::string_view text_;  ///< points into the request body or `own_`
  std::string own_;
};

}  // namespace sse::api
