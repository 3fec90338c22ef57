#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "http/types.h"

namespace sse::http {

/// A request of HTTP/2 as it arrives, put together as the text of the same request in HTTP/1.1, so that one parser and
/// one gate serve both. Owned by its stream until it is answered. [loop]
class Http2Request {
 public:
  /// Takes a field of the header block. What lies over `limit` bytes (RFC 9113 10.5.1: name, value and 32 for each) is
  /// dropped and the request refused with 431; so is what a header line cannot hold, with 400.
  void addField(std::string_view name, std::string_view value, std::size_t limit);
  /// The fields are there: writes request line and Host in front of them. A body that is told to have more than `limit`
  /// bytes is refused with 413 before it comes.
  void endFields(std::size_t limit);
  /// Takes a part of the body; beyond `limit` bytes it is dropped and the request refused with 413.
  void addBody(std::string_view bytes, std::size_t limit);
  /// Its body is taken in pieces, and may have any size. [before endFields]
  void setInPieces() { in_pieces_ = true; }
  /// Keeps a part of such a body; true if it is the first since `takePieces`.
  bool addPiece(std::string_view bytes);
  [[nodiscard]] std::string takePieces() { return std::exchange(pieces_, {}); }
  /// All is there.
  void finish() { finished_ = true; }
  /// The first reason counts. Drops what there is of the body.
  void refuse(int status, std::string_view detail);

  /// Size of the fields so far, dropped ones included.
  [[nodiscard]] std::size_t listSize() const { return list_size_; }
  [[nodiscard]] bool expectsContinue() const { return expects_continue_; }
  [[nodiscard]] bool headOnly() const { return method_ == "HEAD"; }
  [[nodiscard]] bool isPut() const { return method_ == std::string_view("PUT"); }
  /// Without the query.
  [[nodiscard]] std::string_view path() const { return std::string_view(path_).substr(0, path_.find('?')); }
  /// Whether its body may take any time, as long as pieces of it come.
  [[nodiscard]] bool isSlow() const { return terms.slow && !has_length_; }
  [[nodiscard]] bool inPieces() const { return in_pieces_; }
  [[nodiscard]] bool fieldsEnded() const { return fields_ended_; }
  [[nodiscard]] bool finished() const { return finished_; }
  [[nodiscard]] std::size_t bodySize() const { return body_.size(); }
  /// The length that the request has announced, or 0.
  [[nodiscard]] std::uint64_t announcedLength() const { return length_; }
  /// The memory of its fields and of its body so far.
  [[nodiscard]] std::size_t bufferedSize() const {
    return path_.size() + cookie_.size() + fields_.size() + body_.size() + pieces_.size();
  }
  /// Set where it is to be refused.
  [[nodiscard]] const Problem& problem() const { return problem_; }
  /// A copy of the head, as of HTTP/1.1. [before endFields]
  [[nodiscard]] std::string headText() const { return firstLines() + fields_ + "\r\n"; }
  /// Head and body, as of HTTP/1.1; the head alone if the body is in pieces. Takes the request apart. [finished, or in
  /// pieces]
  [[nodiscard]] std::string takeText();

  BodyTerms terms;
  std::unique_ptr<BodyRoom> room;  ///< of a large or slow body
  std::size_t unacknowledged = 0;  ///< bytes of the body for which the stream's window has not been opened again

 private:
  void takeLength(std::string_view value);
  [[nodiscard]] std::string firstLines() const;

  std::string method_;
  std::string path_;
  std::string authority_;
  std::string cookie_;
  std::string fields_;
  std::string body_;
  std::string pieces_;
  std::size_t list_size_ = 0;
  std::uint64_t length_ = 0;  ///< as content-length tells
  bool has_length_ = false;
  bool has_host_ = false;
  bool expects_continue_ = false;
  bool fields_ended_ = false;
  bool finished_ = false;
  bool in_pieces_ = false;
  Problem problem_;
};

}  // namespace sse::http
