#include "discovery/dns/lookup.h"

#include <algorithm>
#include <arpa/inet.h>
#include <resolv.h>
#include <sys/time.h>
#include <utility>

namespace sse::dns {
namespace {

constexpr int kUdpSize = 1232;  // no fragments on any usual path
constexpr int kMaxDomains = 8;  // of the search list

Error failed(const char* what, int status) {
  return {Code::System, "dns: " + std::string(what) + ": " + ares_strerror(status)};
}

Reply::Kind kindOf(int status) {
  switch (status) {
    case ARES_ENODATA:
    case ARES_ENOTFOUND: return Reply::Kind::Nothing;
    case ARES_ETIMEOUT: return Reply::Kind::Silent;
    default: return Reply::Kind::Refused;
  }
}

bool holds(const Answer& answer, Type type) {
  if (type == Type::Srv) return !answer.services.empty();
  return std::any_of(answer.addresses.begin(), answer.addresses.end(),
                     [type](const Address& address) { return address.v6 == (type == Type::Aaaa); });
}

/// c-ares 1.18 goes on to the next server on SERVFAIL, NOTIMP and REFUSED, and in the end says that it reached none.
std::string textOf(int status) {
  return status == ARES_ECONNREFUSED ? "all DNS servers are unreachable or returned an error" : ares_strerror(status);
}

Reply replyOf(Type type, int status, const unsigned char* message, int length) {
  Reply reply;
  reply.kind = kindOf(status);
  reply.text = textOf(status);
  if (status != ARES_SUCCESS && reply.kind != Reply::Kind::Nothing) return reply;
  if (message == nullptr) return reply;
  auto answer = parseAnswer({message, static_cast<std::size_t>(length)});
  if (!answer) {
    reply.kind = Reply::Kind::Refused;
    reply.text = answer.error().text;
    return reply;
  }
  reply.answer = std::move(*answer);
  reply.kind = holds(reply.answer, type) ? Reply::Kind::Records : Reply::Kind::Nothing;
  if (status == ARES_SUCCESS) reply.text = "no records of this type";
  return reply;
}

/// c-ares 1.18 tells the system's settings. Newer ones tell only what they were given, so the C library is asked.
SearchList searchListOf(ares_channel channel) {
  ares_options options{};
  int set = 0;
  if (ares_save_options(channel, &options, &set) != ARES_SUCCESS) return searchListOfLibc();
  SearchList list{{}, options.ndots};
  for (int i = 0; i < std::min(options.ndomains, kMaxDomains); ++i) list.domains.emplace_back(options.domains[i]);
  ares_destroy_options(&options);
  return (set & ARES_OPT_DOMAINS) != 0 ? list : searchListOfLibc();
}

}  // namespace

SearchList searchListOfLibc() {
  SearchList list;
  struct __res_state state{};
  if (res_ninit(&state) != 0) return list;
  for (int i = 0; i < MAXDNSRCH && state.dnsrch[i] != nullptr; ++i) list.domains.emplace_back(state.dnsrch[i]);
  list.ndots = static_cast<int>(state.ndots);
  res_nclose(&state);
  return list;
}

struct Resolver::Question {
  Resolver* resolver;
  Type type;
  Callback callback;
};

Result<std::unique_ptr<Resolver>> Resolver::make(Loop& loop, const std::optional<Server>& server, Patience patience) {
  std::unique_ptr<Resolver> resolver(new Resolver(loop, !server.has_value()));
  if (auto opened = resolver->open(patience); !opened) return std::move(opened).error();
  if (server) {
    if (auto used = resolver->use(*server); !used) return std::move(used).error();
  }
  return resolver;
}

Result<void> Resolver::open(Patience patience) {
  ares_options options{};
  options.flags = ARES_FLAG_EDNS;
  options.ednspsz = kUdpSize;
  options.timeout = static_cast<int>(patience.first.count());
  options.tries = patience.tries;
  options.sock_state_cb = &Resolver::onSocket;
  options.sock_state_cb_data = this;
  const int set = ARES_OPT_FLAGS | ARES_OPT_EDNSPSZ | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB;
  const int status = ares_init_options(&channel_, &options, set);
  if (status == ARES_SUCCESS) return {};
  channel_ = nullptr;
  return failed("cannot read the system's configuration", status);
}

Result<void> Resolver::use(const Server& server) {
  ares_addr_port_node node{};
  node.family = server.address.find(':') == std::string::npos ? AF_INET : AF_INET6;
  inet_pton(node.family, server.address.c_str(), &node.addr);
  node.udp_port = server.port;
  node.tcp_port = server.port;
  const int status = ares_set_servers_ports(channel_, &node);
  if (status != ARES_SUCCESS) return failed("cannot use dns.server", status);
  return {};
}

Resolver::~Resolver() {
  if (channel_ != nullptr) ares_destroy(channel_);
}

void Resolver::ask(const std::string& name, Type type, Callback callback) {
  auto* const question = new Question{this, type, std::move(callback)};
  ares_query(channel_, name.c_str(), kClassIn, static_cast<int>(type), &Resolver::onReply, question);
  arm();
}

std::vector<std::string> Resolver::candidates(const std::string& name) const {
  const auto list = system_ ? searchListOf(channel_) : SearchList();
  return searchNames(name, list.domains, list.ndots);
}

void Resolver::onSocket(void* self, ares_socket_t fd, int readable, int writable) {
  auto& resolver = *static_cast<Resolver*>(self);
  const auto interest = (readable != 0 ? kReadable : 0U) | (writable != 0 ? kWritable : 0U);
  if (interest == 0) {
    resolver.watches_.erase(fd);
    return;
  }
  resolver.watches_[fd] = resolver.loop_.watch(fd, interest, [&resolver, fd](std::uint32_t ready) {
    resolver.process((ready & kReadable) != 0 ? fd : ARES_SOCKET_BAD, (ready & kWritable) != 0 ? fd : ARES_SOCKET_BAD);
  });
}

void Resolver::onReply(void* question, int status, int, unsigned char* message, int length) {
  const std::unique_ptr<Question> asked(static_cast<Question*>(question));
  if (status == ARES_EDESTRUCTION) return;
  asked->resolver->replies_.emplace_back(std::move(asked->callback), replyOf(asked->type, status, message, length));
}

void Resolver::process(ares_socket_t readable, ares_socket_t writable) {
  ares_process_fd(channel_, readable, writable);
  while (!replies_.empty()) {
    auto [callback, reply] = std::move(replies_.front());
    replies_.pop_front();
    callback(std::move(reply));
  }
  arm();
}

/// Comes back when c-ares has a time limit to look at, or at once where a question ended while it was asked.
void Resolver::arm() {
  timeval left{};
  Duration wait{0};
  if (replies_.empty()) {
    if (ares_timeout(channel_, nullptr, &left) == nullptr) {
      timer_.cancel();
      return;
    }
    // Rounded up: a timer that comes too early would only come again.
    wait = std::chrono::seconds(left.tv_sec) + Duration(left.tv_usec / 1000 + 1);
  }
  timer_ = loop_.after(wait, [this] { process(ARES_SOCKET_BAD, ARES_SOCKET_BAD); });
}

namespace {

/// More at once would overrun a socket's buffer and be asked again for that.
constexpr std::size_t kTargetsAtOnce = 32;

using Kind = Reply::Kind;

bool failed(const Reply& reply) { return reply.kind == Kind::Refused || reply.kind == Kind::Silent; }

std::vector<std::string> textsOf(const std::vector<Address>& addresses, bool v6) {
  std::vector<std::string> texts;
  for (const auto& address : addresses) {
    if (address.v6 == v6) texts.push_back(address.text);
  }
  std::sort(texts.begin(), texts.end());
  texts.erase(std::unique(texts.begin(), texts.end()), texts.end());
  return texts;
}

std::vector<std::string> preferred(const std::vector<Address>& addresses) {
  auto v4 = textsOf(addresses, false);
  return v4.empty() ? textsOf(addresses, true) : v4;
}

/// Those that came along with the service records.
std::vector<Address> of(const std::string& owner, const Answer& answer) {
  std::vector<Address> found;
  std::copy_if(answer.additional.begin(), answer.additional.end(), std::back_inserter(found),
               [&](const Address& address) { return address.owner == owner; });
  return found;
}

}  // namespace

Lookup::Lookup(std::unique_ptr<Resolver> resolver, std::vector<std::string> names, std::string service, Known known,
               Done done)
    : resolver_(std::move(resolver)),
      names_(std::move(names)),
      service_(std::move(service)),
      known_(std::move(known)),
      done_(std::move(done)) {}

void Lookup::askName() {
  left_ = 3;
  const auto ask = [this](const std::string& name, Type type, Reply& into) {
    resolver_->ask(name, type, [this, &into](Reply reply) {
      into = std::move(reply);
      if (--left_ == 0) answered();
    });
  };
  ask(serviceName(service_, name()), Type::Srv, srv_);
  ask(name(), Type::A, own_.a);
  ask(name(), Type::Aaaa, own_.aaaa);
}

void Lookup::answered() {
  if (srv_.kind == Kind::Records) {
    takeServices();
    return;
  }
  Place place;
  place.name = name();
  auto verdict = Verdict::Failed;
  if (!failed(srv_) || !known_.by_service) verdict = read(own_, place);
  if (verdict == Verdict::Addresses) {
    outcome_.places.push_back(std::move(place));
    finish(Outcome::Kind::Addresses);
    return;
  }
  if (failed(srv_)) {
    outcome_.problem = srv_.text;
    verdict = Verdict::Failed;
  }
  any_failed_ = any_failed_ || verdict == Verdict::Failed;
  const bool silent = srv_.kind == Kind::Silent || own_.a.kind == Kind::Silent || own_.aaaa.kind == Kind::Silent;
  const bool lost = verdict == Verdict::Failed && name() == known_.name;
  // Where no server answers in time, the other names would only take as long again.
  if (!silent && !lost && tried_ + 1 < names_.size()) {
    ++tried_;
    askName();
  } else {
    finish(any_failed_ ? Outcome::Kind::Failed : Outcome::Kind::Nothing);
  }
}

/// The addresses of a name from the answers to both questions.
Lookup::Verdict Lookup::read(const Pair& pair, Place& place) {
  for (const auto* reply : {&pair.a, &pair.aaaa}) {
    if (failed(*reply)) {
      outcome_.problem = reply->text;
      return Verdict::Failed;
    }
    if (reply->kind == Kind::Records) {
      place.addresses = textsOf(reply->answer.addresses, reply == &pair.aaaa);
      hold(reply->answer);
      return Verdict::Addresses;
    }
  }
  if (!any_failed_) outcome_.problem = pair.a.text;
  hold(pair.a.answer);
  return Verdict::Nothing;
}

void Lookup::takeServices() {
  hold(srv_.answer);
  for (const auto& service : srv_.answer.services) {
    if (service.target.empty() || service.port == 0) continue;
    Place place{service.target, service.port, preferred(of(service.target, srv_.answer)), false};
    if (place.addresses.empty() && targets_.try_emplace(place.name).second) open_.push_back(place.name);
    outcome_.places.push_back(std::move(place));
  }
  askTargets();
}

void Lookup::askTargets() {
  while (!open_.empty() && in_flight_ < kTargetsAtOnce) {
    const auto target = std::move(open_.back());
    open_.pop_back();
    ++in_flight_;
    auto& pair = targets_[target];
    const auto ask = [this, &target, &pair](Type type, Reply& into) {
      // With the dot it is complete: a target is never searched for.
      resolver_->ask(target + ".", type, [this, &pair, &into](Reply reply) {
        into = std::move(reply);
        if (--pair.left > 0) return;
        --in_flight_;
        askTargets();
      });
    };
    ask(Type::A, pair.a);
    ask(Type::Aaaa, pair.aaaa);
  }
  if (in_flight_ == 0) finishTargets();
}

void Lookup::finishTargets() {
  std::string problem;
  for (auto& place : outcome_.places) {
    const auto found = targets_.find(place.name);
    if (found == targets_.end()) continue;
    place.failed = read(found->second, place) == Verdict::Failed;
    if (place.failed) problem = place.name + ": " + outcome_.problem;
  }
  outcome_.problem = std::move(problem);
  const bool none = !outcome_.places.empty() && std::all_of(outcome_.places.begin(), outcome_.places.end(),
                                                            [](const Place& place) { return place.failed; });
  finish(none ? Outcome::Kind::Failed : Outcome::Kind::Services);
}

void Lookup::hold(const Answer& answer) {
  outcome_.cut = outcome_.cut || answer.cut;
  if (answer.ttl) outcome_.ttl = std::min(outcome_.ttl.value_or(*answer.ttl), *answer.ttl);
}

void Lookup::finish(Outcome::Kind kind) {
  outcome_.kind = kind;
  outcome_.name = name();
  done_(std::move(outcome_));
}

}  // namespace sse::dns
