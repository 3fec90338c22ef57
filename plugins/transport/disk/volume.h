#pragma once

#include <cstdint>
#include <string>

namespace sse::disk {

inline constexpr std::uint64_t kPageBytes = 4096;  ///< page size of the database

/// The file system that contains the event database. Events may use all of its space except for a reserve, which the
/// WAL and its checkpoints need. Events are never deleted to make up for other files that grow later. Not thread-safe.
class Volume {
 public:
  /// `path` is the path of the database file.
  explicit Volume(std::string path);

  /// Measures the used and free space again.
  void refresh();
  /// Returns how many bytes the events may occupy, given that they now occupy `used`. There is no limit if the volume
  /// is too small for a reserve or is filled mostly by other files. Publishes are then rejected when it is full.
  [[nodiscard]] std::uint64_t limit(std::uint64_t used);
  /// Free space, in bytes.
  [[nodiscard]] std::uint64_t free() const { return free_; }
  /// Whether the event database occupies more space than all other files together.
  [[nodiscard]] bool isOurs() const { return own_ > others_; }
  /// A size limit for the WAL that suits the size of the volume.
  [[nodiscard]] std::uint64_t walBytes() const;

 private:
  const std::string path_;
  const std::string folder_;
  std::uint64_t total_ = 0;
  std::uint64_t free_ = 0;
  std::uint64_t own_ = 0;
  std::uint64_t others_ = 0;
  std::uint64_t limit_ = 0;  ///< the last result of `limit`, or 0 before the first call
};

/// Returns the bytes allocated to a file on disk, or 0 if it does not exist. [any]
std::uint64_t bytesTaken(const std::string& path);

}  // namespace sse::disk
