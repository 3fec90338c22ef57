#pragma once
#include <cstdint>
#include <string>
#include <string_view>

namespace sse::bench {

/// Hub is ours as well, asked as Mercure is. Three kinds speak Durable Streams: Durable is ours, Reference is the
/// protocol's own server for Node.js, and Electric is that company's server in Rust. Previous is an earlier
/// build of ours.
enum class ServerKind { Floor, Nchan, Ours, Hub, Mercure, Centrifugo, Durable, Reference, Electric, Previous };

inline constexpr ServerKind kServerKinds[] = {
    ServerKind::Floor,      ServerKind::Nchan,   ServerKind::Ours,      ServerKind::Hub,      ServerKind::Mercure,
    ServerKind::Centrifugo, ServerKind::Durable, ServerKind::Reference, ServerKind::Electric, ServerKind::Previous};

std::string_view nameOf(ServerKind kind);
bool isSseCluster(ServerKind kind);

/// What the marker of an event begins with; nothing else in a stream holds this character.
inline constexpr char kMarker = '#';
inline constexpr int kMarkerDigits = 10;

/// The data of an event: a JSON string of `size` bytes that ends with its sequence number.
std::string dataOf(uint64_t sequence, size_t size);

/// A subscribe request for a channel of the floor, Nchan or ours, with a Last-Event-ID unless that is empty.
std::string subscribeRequest(size_t channel, std::string_view last_event_id = {});
/// The same for any server, live events only.
std::string subscribeRequest(ServerKind kind, size_t channel);
/// The request that creates a channel as a stream of JSON, which a server of Durable Streams needs before any other.
std::string createRequest(size_t channel);

/// Makes publish requests whose event is a JSON string of exactly `size` bytes that ends with its sequence number; for
/// Mercure, which takes forms, a text of that size. Floor, Nchan and Durable Streams take the body as the data, the
/// others a field.
class PublishRequests {
 public:
  /// `headers`: whole lines to add, each with its end.
  PublishRequests(ServerKind kind, size_t size, std::string_view headers = {});
  /// Requests to a node of ours whose data is `object`, which must end with a string member. The marker and the
  /// sequence number are appended to that string.
  static PublishRequests ofObject(std::string_view object, std::string_view headers);

  /// Appends one whole request to `out`.
  void append(std::string& out, size_t channel, uint64_t sequence) const;

 private:
  void setBody(const std::string& body, std::string_view headers);
  void fillBody(ServerKind kind, size_t size);

  std::string head_ = "POST /publish/";  // everything before the channel
  size_t channel_digits_ = 1;            // at least, where the channel stands in the body: its length is told before it
  std::string rest_;                     // everything behind the channel, digits zero
  size_t digits_from_end_;
};

}  // namespace sse::bench
