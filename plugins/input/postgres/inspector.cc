#include "input/postgres/inspector.h"

#include <utility>

namespace sse::postgres {

void Inspector::report(const Rows& found) {
  warn(found.isTrue(0, "old"), "postgres-old-tables",
       "run the new postgres.sql in this database, also while nodes read: then sse_publish stays fast under an old "
       "snapshot, and works in prepared transactions and from its owner's schema");
  warn(found.isTrue(0, "hides"), "postgres-row-security",
       "row security may hide rows of sse_events from this node, and these wait; give its role all rows: "
       "CREATE POLICY nodes ON sse_events TO its_role USING (true)");
  warn(found.has(0, "roles"), "postgres-open",
       "these roles can publish on every channel, or read or change events: " + found.text(0, "roles") +
           "; unless they need that, run: " + found.text(0, "revoke"));
}

void Inspector::reportKept(bool kept) {
  warn(kept, "postgres-keeps",
       "this node reaches none of its peers, so published rows stay in sse_events until another node has them");
}

void Inspector::warn(bool holds, const char* id, std::string_view text) {
  if (!holds) {
    if (told_.erase(id) > 0) warnings_.withdraw(id, "");
    return;
  }
  if (std::exchange(told_[id], text) == text) return;
  host_.log().write(Level::Warning, id, text);
  warnings_.tell(host_, {id, std::string(text), ""});
}

}  // namespace sse::postgres
