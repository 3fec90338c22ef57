#pragma once
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace sse::bench {

/// A blocking connection to 127.0.0.1 that is read line by line.
class LineSocket {
 public:
  explicit LineSocket(uint16_t port);
  ~LineSocket();
  LineSocket(const LineSocket&) = delete;
  LineSocket& operator=(const LineSocket&) = delete;

  void send(std::string_view bytes) const;

  /// Returns the next line without its line ending, valid until the next call. Throws std::runtime_error if the
  /// connection ends or times out.
  std::string_view line();

 private:
  int fd_;
  std::string in_;
  size_t used_ = 0;
};

}  // namespace sse::bench
