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

/// Whom to connect to, and as whom. Empty texts: not used.
struct Access {
  std::vector<std::string> servers;  ///< URLs
  std::string name;                  ///< of this client, for those who look at the server
  std::string user;
  std::string password;
  std::string token;
  std::string credentials;  ///< JWT and seed, as the text of a .creds file
  std::string ca;           ///< PEM text, as are the next two
  std::string client_certificate;
  std::string client_key;
  bool tls = false;
  std::vector<std::string> avoided;  ///< ids of servers that are to be taken only if there is no other
};

class Line;

/// One connection to one server. It ends when it breaks: another one is then opened anew, so that what happened to
/// messages on their way is always known to be unknown. Owned by the plugin; lives on the control thread.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  /// What came since the last call.
  struct Arrived {
    std::vector<Message> feed = {};                                        ///< for `feedSubject`, in its order
    std::vector<std::pair<std::uint64_t, Message>> acknowledgements = {};  ///< with the ticket of `publish`
    std::vector<Message> forbidden = {};  ///< texts of the server: one for each message that it has not let pass
  };
  struct Handlers {
    std::function<void(Arrived)> arrived;
    std::function<void(const std::string& reason)> broken;  ///< called once, and nothing after it
  };
  using Answer = std::function<void(const Message&)>;

  /// Connects and logs in; blocks for some seconds at most. The error says why no server took this client. [worker]
  static Result<std::shared_ptr<Connection>> open(const Access& access);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Begins to send and to receive. [control]
  void start(Loop& loop, Handlers handlers);
  /// No handler and no answer is called any more. [control]
  void silence();

  /// The server's answer comes by Handlers::arrived with `ticket`; `replyTo(ticket)` is to be the message's reply
  /// subject. [control]
  [[nodiscard]] std::string replyTo(std::uint64_t ticket) const;
  void send(Message message);                ///< [control]
  void send(std::vector<Message> messages);  ///< [control]
  /// Sends `body` to `subject`, before events that still wait, and calls `answer` with what comes back, if something
  /// does. [control]
  void request(const std::string& subject, const std::string& body, Answer answer);

  /// A subject of its own. `arrived` gets what comes there until `open` ends, which the server is told. [control]
  struct Inbox {
    std::string subject = {};
    Registration open = {};
  };
  [[nodiscard]] Inbox openInbox(std::function<void(std::vector<Message>)> arrived);
  /// The same for `subject`, which other clients may use. [control]
  [[nodiscard]] Registration listen(const std::string& subject, std::function<void(std::vector<Message>)> arrived);

  /// Whether any bytes have arrived since the last call. [control]
  [[nodiscard]] bool takeActivity();

  /// Where a consumer is to send to. [any]
  [[nodiscard]] const std::string& feedSubject() const { return feed_; }
  /// The largest message that the server takes. [control]
  [[nodiscard]] std::size_t maxPayload() const;
  /// The id of the server. [any]
  [[nodiscard]] const std::string& server() const;
  /// Its address, as host:port. [any]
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
  std::map<std::uint64_t, Answer> answers_;  ///< by question
  std::uint64_t last_question_ = 0;
  struct Reading;
  std::map<std::uint64_t, std::shared_ptr<Reading>> inboxes_;
  std::uint64_t last_inbox_ = 0;
  bool silent_ = false;
};

}  // namespace sse::nats
