#pragma once

#include <functional>
#include <string>

#include "sse/host.h"
#include "sse/result.h"
#include "sse/standing_warnings.h"

namespace sse::credentials {

/// Rereads the credential files of one option, and reports when they are unusable. The warning is logged once for each
/// problem, and stays in /status until the files are usable again, which is checked once a second.
///
/// Owned by the object that stores the credential. Destroy it when the plugin stops. [control]
class Rereader {
 public:
  /// Reads the files and stores their value. On failure it must keep the previous value. The error names the option and
  /// the file, and contains no secret.
  using Read = std::function<Result<void>()>;

  /// Does not use `host` before the first call of `reread`, so it can be created in Plugin::configure.
  Rereader(Host& host, std::string option, Read read);
  ~Rereader();
  Rereader(const Rereader&) = delete;
  Rereader& operator=(const Rereader&) = delete;

  /// Reads the files again, and sets or clears the warning. Must not be called before Plugin::start. [control]
  void reread();

 private:
  Host& host_;
  const std::string option_;
  const Read read_;
  std::string problem_;  ///< the error of the last read, or empty
  StandingWarnings warnings_;
  Registration retry_;
};

/// Returns the content of a small file. Rejects anything but a regular file, because opening a pipe could block the
/// control thread forever. The error does not contain the path. [any]
Result<std::string> readRegularFile(const std::string& path);

}  // namespace sse::credentials
