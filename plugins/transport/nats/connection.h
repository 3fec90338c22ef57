#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sse/loop.h"
#include "sse/result.h"
#include "transport/nats/message.h"

namespace sse::nats {

/// The servers and credentials for a connection. Empty strings are ignored.
struct Access {
  std::vector<std::string> servers;  ///< URLs
  std::string name;                  ///< client name, shown in the server's monitoring
  std::string user;
  std::string password;
  std::string token;
  std::string credentials;  ///< JWT and seed, as the text of a .creds file
  std::string ca;           ///< the CA certificates; these, the client certificate and the key are PEM text
  std::string client_certificate;
  std::string client_key;
  bool tls = false;
  std::vector<std::string> avoided;  ///< IDs of servers to use only if no other one is found
};

class Line;

/// One connection to one server. It never reconnects: after a failure the owner opens a new Connection, and therefore
/// always knows which messages were in flight and have an unknown outcome. Owned by the plugin; lives on the control
/// thread.
///
/// The *feed* is the JetStream consumer that delivers all newly stored events to this node (see feed.h).
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  /// The messages received since the last call of Handlers::arrived.
  struct Arrived {
    std::vector<Message> feed = {};                                        ///< sent to `feedSubject`, in order
    std::vector<std::pair<std::uint64_t, Message>> acknowledgements = {};  ///< with the ticket passed to `replyTo`
    std::vector<Message> forbidden = {};  ///< the server's permission errors, one for each rejected message
  };
  struct Handlers {
    std::function<void(Arrived)> arrived;
    std::function<void(const std::string& reason)> broken;  ///< called once; no callback follows it
  };
  using Answer = std::function<void(const Message&)>;

  /// Connects and authenticates, blocking for a few seconds at most. An error explains why no server accepted the
  /// connection. [worker]
  static Result<std::shared_ptr<Connection>> open(const Access& access);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Starts sending and receiving. [control]
  void start(Loop& loop, Handlers handlers);
  /// Suppresses all further calls of handlers and response callbacks. [control]
  void silence();

  /// Returns the reply subject to use for a published message. The server's acknowledgement is then passed to
  /// Handlers::arrived together with `ticket`. [control]
  [[nodiscard]] std::string replyTo(std::uint64_t ticket) const;
  void send(Message message);                ///< [control]
  void send(std::vector<Message> messages);  ///< [control]
  /// Sends `body` to `subject`, ahead of any queued events. Calls `answer` with the response, if one arrives. [control]
  void request(const std::string& subject, const std::string& body, Answer answer);

  /// A subscription to a unique subject. The callback `arrived` receives its messages until the registration `open`
  /// ends, which unsubscribes at the server. [control]
  struct Inbox {
    std::string subject = {};
    Registration open = {};
  };
  [[nodiscard]] Inbox openInbox(std::function<void(std::vector<Message>)> arrived);
  /// Like `openInbox`, but subscribes to `subject`, which other clients may share. [control]
  [[nodiscard]] Registration listen(const std::string& subject, std::function<void(std::vector<Message>)> arrived);

  /// Whether any bytes have arrived since the last call. [control]
  [[nodiscard]] bool takeActivity();

  /// The delivery subject for the feed's consumer. [any]
  [[nodiscard]] const std::string& feedSubject() const { return feed_; }
  /// The size of the largest message that the server accepts, in bytes. [control]
  [[nodiscard]] std::size_t maxPayload() const;
  /// The server's ID. [any]
  [[nodiscard]] const std::string& server() const;
  /// The server's address, as host:port. [any]
  [[nodiscard]] const std::string& address() const;

 private:
  Connection(std::unique_ptr<Line> line, std::string inbox);
  void take();
  void sort(Message message, Arrived& arrived);
  void takeInboxes();

  const std::unique_ptr<Line> line_;
  const std::string inbox_;
  const std::string feed_;
  Handlers handlers_;
  std::map<std::uint64_t, Answer> answers_;  ///< response callbacks, by request number
  std::uint64_t last_question_ = 0;
  struct Reading;
  std::map<std::uint64_t, std::shared_ptr<Reading>> inboxes_;
  std::uint64_t last_inbox_ = 0;
  bool silent_ = false;
};

}  // namespace sse::nats
