#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "auth/jwt/claims.h"
#include "sse/result.h"

namespace sse::jwt {

/// The parsed contents of `jwt.deny_file`, sorted for binary search. It consists of few allocations, so that replacing
/// a list of any size is fast. Immutable. [any]
class DenyList {
 public:
  /// Parses `text`, which must be smaller than 4 GiB. Fails early if `stop` is requested.
  static Result<DenyList> parse(std::string_view text, const std::stop_token& stop = {});

  /// Whether a row rejects this token at the time `now`.
  [[nodiscard]] bool denies(const Grant& grant, Time now) const;
  /// Returns the sorted identity hashes (`credentialOf`) of the users who have a row that is in force at `now` and is
  /// not in `before`.
  [[nodiscard]] std::vector<std::uint64_t> addedSince(const DenyList& before, Time now) const;
  /// The number of rows in the file, including redundant and expired ones.
  [[nodiscard]] std::size_t rows() const { return rows_; }
  /// Describes the rows that probably ban nobody. Empty if there are none.
  [[nodiscard]] const std::string& warning() const { return warning_; }

 private:
  struct Entry {
    std::uint64_t credential;
    std::uint32_t offset;  ///< where the identity starts in `identities_`
    std::uint32_t size;
    Time issued_before;
    Time until;
  };

  [[nodiscard]] std::string_view identityOf(const Entry& entry) const;
  /// Defines the order of `entries_`: by user, then by descending `issued_before` and `until`, so that the widest ban
  /// comes first. `theirs` is an entry of `other`.
  [[nodiscard]] bool precedes(const Entry& mine, const DenyList& other, const Entry& theirs) const;
  void sortAndRemoveRedundant();

  std::vector<Entry> entries_;
  std::string identities_;  ///< the identities of all rows, concatenated
  std::size_t rows_ = 0;
  std::string warning_;
};

}  // namespace sse::jwt
