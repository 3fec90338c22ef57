#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "auth/jwt/deny_list.h"
#include "sse/result.h"

namespace sse::jwt {

/// Reads `jwt.deny_file`, and reads it again when it changes. It follows symbolic links, so it also notices when
/// Kubernetes swaps the directory of a mounted volume. All methods block. Not thread-safe.
class DenyFile {
 public:
  static constexpr std::size_t kMaxMib = 128;
  /// How often the owner calls `poll`.
  static constexpr std::chrono::milliseconds kPollInterval{250};
  /// The number of polls after which a write in progress is assumed to be over.
  static constexpr unsigned kSettlingPolls = 4;

  /// A valid version of the file.
  struct Version {
    std::shared_ptr<const DenyList> list = std::make_shared<const DenyList>();
    std::string sha256;                  ///< hash of the file's contents, in hexadecimal
    std::vector<std::uint64_t> revoked;  ///< identity hashes of the users with a new ban since the previous version
  };

  /// `current` is the list that is in use until the first successful read.
  DenyFile(std::string path, std::shared_ptr<const DenyList> current);

  /// Reads the file now. The error names the option and the file.
  Result<Version> read(const std::stop_token& stop = {});

  /// Reads the file if it may have changed. Returns a version if the contents are new, or valid again after an error.
  /// Returns an error only after it has lasted for kSettlingPolls, because a file is invalid while it is being written,
  /// and returns the same error only once.
  std::optional<Result<Version>> poll(const std::stop_token& stop = {});

 private:
  std::string path_;
  std::string stamp_;                     ///< the file's metadata before the last read
  std::string sha256_;                    ///< hash of the text that was parsed last
  std::shared_ptr<const DenyList> list_;  ///< the last valid list
  std::string parse_problem_;             ///< why the text with `sha256_` is invalid; empty if it is valid
  std::string problem_;                   ///< why the last read in `poll` failed; empty if it succeeded
  std::string reported_problem_;
  std::uint64_t unchanged_polls_ = 0;
  std::uint64_t failed_polls_ = 0;
};

}  // namespace sse::jwt
