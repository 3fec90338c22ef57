// Tracks *forks*, which are streams that inherit the events of a *source* stream up to an offset. The source has a
// numbered slot (`place`) for each fork, stored in its channel's Edit::values. The value "fork 7" holds the channel of
// the fork in slot 7. The value "has CHANNEL", called a *note*, records that this fork has a slot.
#include <memory>
#include <utility>

#include "protocol/durable/stream.h"

namespace sse::durable {
namespace {

std::string placeName(std::size_t place) { return "fork " + std::to_string(place); }
std::string noteName(const std::string& fork) { return "has " + fork; }

// Determining whether a dead (deleted or expired) stream is still needed.

/// A depth-first search for a live fork of a dead stream, which descends into dead forks. It uses an explicit stack,
/// because a stored chain of forks may have any length. Each step carries its own position, so it can be retried.
struct Search {
  struct Level {
    std::string channel;
    std::uint64_t first = 0;  ///< the number of the Edit that created the stream
    std::size_t index = 0;    ///< index among the forks of the parent level
    std::vector<std::string> forks = {};
  };
  std::vector<Level> levels;
  WithStatus then;
};
using SharedSearch = std::shared_ptr<Search>;

Search::Level levelOf(const std::string& channel, const Stream& stream, const Tail& tail, std::size_t index) {
  Search::Level level{channel, tail.first, index};
  for (std::size_t place = 0; place < stream.forks; ++place) {
    if (auto fork = tail.value(placeName(place)); !fork.empty()) level.forks.push_back(std::move(fork));
  }
  return level;
}

Next visit(const SharedSearch& search, std::size_t depth, std::size_t index);

/// Erases this level's stream, which has no forks left, and continues the search.
Next eraseLevel(const SharedSearch& search, std::size_t depth) {
  const auto& level = search->levels[depth];
  const auto go_on = [search, depth, next = level.index + 1]() -> Next {
    return depth == 0 ? search->then(404) : visit(search, depth - 1, next);
  };
  return Change{level.channel, {}, [go_on, first = level.first](const Tail& tail) -> Next {
                  const auto same = Stream::of(tail);
                  if (!same || tail.first != first || same->lives()) return go_on();
                  return Edit{.erases = true, .then = [go_on](const auto& /*number*/) { return go_on(); }};
                }};
}

Next visit(const SharedSearch& search, std::size_t depth, std::size_t index) {
  const auto& forks = search->levels[depth].forks;
  if (index == forks.size()) return eraseLevel(search, depth);
  return Change{forks[index], {}, [search, depth, index](const Tail& tail) -> Next {
                  auto& levels = search->levels;
                  const auto fork = Stream::of(tail);
                  const auto& source = levels[depth];
                  const bool is_fork = fork && fork->source == source.channel && tail.first > source.first;
                  if (!is_fork) return visit(search, depth, index + 1);
                  if (fork->lives()) return search->then(410);
                  auto level = levelOf(source.forks[index], *fork, tail, index);
                  levels.resize(depth + 1);
                  levels.push_back(std::move(level));
                  return visit(search, depth + 1, 0);
                }};
}

// Allocating a slot for a new fork.

using SharedFork = std::shared_ptr<const NewFork>;

/// A slot that may be reusable. `fork` and `note` are read from the source before the slot's fork is checked. The slot
/// is reused only if both are unchanged afterward.
struct Vacancy {
  std::size_t place = 0;
  std::string fork;
  std::string note;
};

/// Erases the fork if this request created it, and responds with `refused`.
Next undo(const SharedFork& fork, const Reply& refused) {
  if (!fork->is_new) return refused;
  return Change{fork->channel, {}, [fork, refused](const Tail& tail) -> Next {
                  if (!tail.exists || tail.first != fork->first) return refused;
                  return Edit{.erases = true, .then = [refused](const auto& /*number*/) -> Next { return refused; }};
                }};
}

/// Returns the Edit that stores the fork's note. The note is the number of the Edit that created the fork, so a
/// concurrent request that found this fork missing can detect that it was recreated.
Edit noting(const SharedFork& fork, const Stream& source, const Tail& tail) {
  auto edit = source.edit(fork->limits.keeps(tail));
  edit.values[noteName(fork->channel)] = std::to_string(fork->first);
  edit.allowance = Edit::kMostAllowance;
  edit.then = [fork](const auto& number) -> Next {
    return number ? fork->answer : undo(fork, refusal(number.error()));
  };
  return edit;
}

Change findPlace(const SharedFork& fork, std::size_t probed, std::optional<Vacancy> vacancy);

/// Tries to reuse the slot, unless its fork is alive or is needed by its own forks.
Next probePlace(const SharedFork& fork, std::size_t probed, const Vacancy& vacancy) {
  if (vacancy.fork.empty()) return findPlace(fork, probed, vacancy);
  return Change{vacancy.fork, {}, [fork, probed, vacancy](const Tail& tail) -> Next {
                  const auto other = Stream::of(tail);
                  if (!other || other->source != fork->source) return findPlace(fork, probed, vacancy);
                  if (other->lives()) return findPlace(fork, probed, std::nullopt);
                  return whenDead(vacancy.fork, tail, [fork, probed, vacancy](int status) -> Next {
                    return findPlace(fork, probed, status == 404 ? std::optional(vacancy) : std::nullopt);
                  });
                }};
}

/// Called when all slots are allocated. Probes them in turn, starting after the one that was assigned last.
Next reusePlace(const SharedFork& fork, Stream source, const Tail& tail, std::size_t probed,
                const std::optional<Vacancy>& vacancy) {
  const auto vacancy_at = [&tail](std::size_t place) {
    auto name = tail.value(placeName(place));
    auto note = tail.value(noteName(name));
    return Vacancy{place, std::move(name), std::move(note)};
  };
  const auto now = vacancy_at(vacancy ? vacancy->place : 0);
  if (vacancy && now.fork == vacancy->fork && now.note == vacancy->note) {
    source.next_place = now.place + 1;
    auto edit = noting(fork, source, tail);
    edit.values.insert({{placeName(now.place), fork->channel}, {noteName(now.fork), ""}});
    return edit;
  }
  if (probed == source.forks) {
    return undo(fork, refusal(429, "Stream-Forked-From: expected a source with fewer than 5000 forks; delete one"));
  }
  return probePlace(fork, probed + 1, vacancy_at((source.next_place + probed) % source.forks));
}

/// Assigns the fork a slot in its source, unless it already has one. `probed` is the number of slots checked so far.
Change findPlace(const SharedFork& fork, std::size_t probed, std::optional<Vacancy> vacancy) {
  return {fork->source, {}, [fork, probed, vacancy = std::move(vacancy)](const Tail& tail) -> Next {
            auto source = Stream::of(tail);
            const bool is_same = fork->is_new ? tail.first == fork->source_first : tail.first < fork->first;
            if (!source || !source->lives() || !is_same) {
              return fork->is_new ? undo(fork, refusal(404, kNoSource)) : fork->answer;
            }
            if (!tail.value(noteName(fork->channel)).empty()) {
              return fork->is_new ? Next(noting(fork, *source, tail)) : fork->answer;
            }
            if (source->forks >= kMaxForks) return reusePlace(fork, *std::move(source), tail, probed, vacancy);
            const auto place = source->forks++;
            auto edit = noting(fork, *source, tail);
            edit.values[placeName(place)] = fork->channel;
            return edit;
          }};
}

}  // namespace

/// A dead stream cannot be forked, so no new fork can invalidate the search.
Next whenDead(const std::string& channel, const Tail& tail, const WithStatus& then) {
  const auto stream = Stream::of(tail);
  if (!stream) return then(404);
  return visit(std::make_shared<Search>(Search{{levelOf(channel, *stream, tail, 0)}, then}), 0, 0);
}

Next notifySource(NewFork fork) {
  const bool has_asked = fork.is_new;
  auto change = findPlace(std::make_shared<const NewFork>(std::move(fork)), 0, std::nullopt);
  if (!has_asked) change.rights = {Action::Subscribe};
  return change;
}

}  // namespace sse::durable
