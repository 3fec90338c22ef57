#pragma once

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <iconv.h>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "sse/result.h"

namespace sse {

/// UTF-8 for text in UTF-16 behind its byte order mark, as Windows PowerShell writes it; anything else as it is. A key
/// of random bytes may begin with such a mark: text goes on with a character of ASCII. [any]
inline std::string fromUtf16(std::string bytes) {
  const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes[at]); };
  if (bytes.size() < 4 || bytes.size() % 2 != 0) return bytes;
  const bool little = byte(0) == 0xFF && byte(1) == 0xFE && byte(3) == 0 && byte(2) != 0;
  const bool big = byte(0) == 0xFE && byte(1) == 0xFF && byte(2) == 0 && byte(3) != 0;
  if ((!little && !big) || byte(little ? 2 : 3) >= 0x80) return bytes;
  const auto converter = ::iconv_open("UTF-8", "UTF-16");
  std::string text(bytes.size() * 2, '\0');
  char* from = bytes.data();
  char* to = text.data();
  std::size_t left = bytes.size();
  std::size_t room = text.size();
  const bool whole = ::iconv(converter, &from, &left, &to, &room) != static_cast<std::size_t>(-1) && left == 0;
  ::iconv_close(converter);
  if (!whole) return bytes;
  text.resize(text.size() - room);
  return text;
}

/// The bytes of a file, at most `most_mib` MiB, without the byte order mark that some editors put in front of UTF-8,
/// and from UTF-16 with its mark to UTF-8. Code::NotFound: why the system cannot give them, `cannot be read: Is a
/// directory`; Code::TooLarge. Neither text has the file's name, which the caller puts in front with the option's.
/// Blocks: while a node runs, on a worker. [any]
inline Result<std::string> readFile(const std::string& path, std::size_t most_mib) {
  const auto failed = [] { return Error{Code::NotFound, std::string("cannot be read: ") + std::strerror(errno)}; };
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), std::fclose);
  if (!file) return failed();
  constexpr std::size_t kStep = std::size_t{64} << 10U;
  const std::size_t most = most_mib << 20U;
  std::string bytes;
  for (std::size_t got = kStep; got == kStep && bytes.size() <= most;) {
    const auto had = bytes.size();
    bytes.resize(had + kStep);
    got = std::fread(bytes.data() + had, 1, kStep, file.get());
    if (std::ferror(file.get()) != 0) return failed();
    bytes.resize(had + got);
  }
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  if (bytes.starts_with(kMark)) bytes.erase(0, kMark.size());
  if (bytes.size() <= most) return fromUtf16(std::move(bytes));
  return Error{Code::TooLarge, "expected a file of at most " + std::to_string(most_mib) + "MiB, got a larger one"};
}

/// The text with blanks in the place of lines that begin with "#". Nothing else moves, so errors name the right place.
/// No string of JSON goes over a line's end, so no value is touched. A line with "*/" is left alone: it may end a
/// comment that began above. [any]
inline std::string withoutHashLines(std::string_view text) {
  std::string kept(text);
  for (std::size_t begin = 0; begin < kept.size();) {
    const auto end = std::min(kept.find('\n', begin), kept.size());
    const auto line = text.substr(begin, end - begin);
    const auto first = line.find_first_not_of(" \t");
    const bool comment = first != std::string_view::npos && line[first] == '#' && line.find("*/") == line.npos;
    if (comment) kept.replace(begin, line.size(), line.size(), ' ');
    begin = end + 1;
  }
  return kept;
}

}  // namespace sse
