#include "input/postgres/inspector.h"

#include <algorithm>
#include <utility>

#include "shared/postgres/setup_command.h"

namespace sse::postgres {

Inspector::Inspector(Host& host)
    : host_(host),
      detector_(host.node().tag,
                [&host](const std::string& epoch) {
                  return std::ranges::any_of(host.journal().versions(),
                                             [&](const Identity& id) { return text(id.origin) == epoch; });
                }),
      split_(host.metrics().gauge("sse_postgres_split",
                                  "1 while nodes that are not connected to each other use the same outbox")),
      log_changed_(
          host.bus().subscribe<LogChanged>([this](const LogChanged& message) { detector_.followLog(message.log); })),
      link_changed_(host.bus().subscribe<LinkChanged>([this](const LinkChanged& message) {
        if (message.state == LinkChanged::State::Connected) detector_.addLink(message.tag);
      })) {}

void Inspector::report(const Rows& found) {
  checkHolder(found);
  const auto role = found.text(0, "node_role");
  warn(found.isTrue(0, "old"), "postgres-old-tables",
       "the tables were created by an earlier release; run the new postgres.sql, which `sse-cluster sql` prints, in "
       "this database (nodes can keep running), so that sse_publish stays fast under an old snapshot, and works in "
       "prepared transactions and from its owner's schema");
  warn(found.isTrue(0, "hides_rows"), "postgres-row-security",
       "row-level security may hide rows of the outbox from this node, and hidden rows are not published; exempt the "
       "node's role from any restrictive policy, and run the output of " +
           setupCommand(SetupPart::Outbox, role, found.text(0, "schema")));
  warn(found.has(0, "skipped_schema"), "postgres-outbox-fallback",
       "the schema in postgres.url has no outbox that this role may use, so the node reads the one in public; if that "
       "is not intended, run the output of " +
           setupCommand(SetupPart::Outbox, role, found.text(0, "skipped_schema")) +
           "; the node then stops reading public.sse_events, so the application must call " +
           found.text(0, "quoted_url_schema") + ".sse_publish from then on");
  warn(found.has(0, "roles"), "postgres-open",
       "these roles can publish on every channel, or read or change events: " + found.text(0, "roles") +
           "; unless they need that, run: " + found.text(0, "revoke"));
}

void Inspector::checkHolder(const Rows& found) {
  const auto holder = Holder::parse(found.text(0, "node"));
  disconnected_ = detector_.observe(holder, found.text(0, "until"));
  const bool is_split = disconnected_ || found.isTrue(0, "split");
  split_.set(is_split ? 1 : 0);
  warn(is_split, "postgres-split",
       "node \"" + holder.name + "\" reads the outbox, but " +
           (disconnected_ ? "this node" : "another node that uses the same outbox") +
           " is not connected to it and misses those events; join the nodes into one cluster (the disk transport "
           "supports only one node), or give each cluster its own outbox");
}

void Inspector::reportKept(bool kept) {
  warn(kept, "postgres-keeps",
       "this node cannot reach any of its peers, so published rows stay in sse_events until another node has them");
}

void Inspector::warn(bool holds, const char* id, std::string_view text) {
  if (!holds) {
    if (reported_.erase(id) > 0) warnings_.withdraw(id, "");
    return;
  }
  if (std::exchange(reported_[id], text) == text) return;
  host_.log().write(Level::Warning, id, text);
  warnings_.tell(host_, {id, std::string(text), ""});
}

}  // namespace sse::postgres
