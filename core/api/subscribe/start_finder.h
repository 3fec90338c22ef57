#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "api/node.h"
#include "channel/journal.h"
#include "publish/event_log.h"
#include "resume/other_nodes.h"
#include "resume/planner.h"
#include "stream/streamer.h"

namespace sse::api {

/// Finds where the stream of a client starts: asks the planner, and makes of its plan what a stream takes. There is one
/// for each loop. It is owned by the loop's API and lives on that loop.
class StartFinder {
 public:
  /// All of it outlives this object.
  StartFinder(channel::Journal& journal, resume::OtherNodes& others, publish::EventLog* const& log,
              ApiMetrics& counters, net::EventLoop& loop)
      : journal_(journal), others_(others), log_(log), counters_(counters), loop_(loop) {}

  /// Something that others have to tell first.
  using Question = std::variant<resume::AskPeers, resume::AskLog>;
  /// There is no stream, now or later.
  struct Nothing {};
  using Answer = std::variant<stream::Start, Question, Nothing>;
  /// `joined`: the channels of the stream. `client`: the client id that was chosen; empty: none. `rights`: as
  /// stream::Opening has them. If the answer is
  /// a question, abandon the channels and call `ask`. When that has answered, join them anew and call this with the
  /// request that `ask` returned, unless that has a `failure`. [loop]
  [[nodiscard]] Answer find(const stream::Joined& joined, std::string_view client,
                            const resume::ResumeRequest& resume_request, const ChannelSet* rights) const;

  using Answered = std::function<void(resume::ResumeRequest resume_request)>;
  /// Calls `answered` once, in a later turn of this loop, with `resume_request` and what was learned: when the peers or
  /// the log have answered, or after twice `history.peer_timeout`. [loop]
  void ask(const Question& question, const std::vector<std::string>& channels, resume::ResumeRequest resume_request,
           Answered answered);

 private:
  [[nodiscard]] stream::Start startOf(resume::Start plan, const stream::Joined& joined) const;

  channel::Journal& journal_;
  resume::OtherNodes& others_;
  publish::EventLog* const& log_;
  ApiMetrics& counters_;
  net::EventLoop& loop_;
};

}  // namespace sse::api
