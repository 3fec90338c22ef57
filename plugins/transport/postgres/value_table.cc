#include "transport/postgres/value_table.h"

#include <utility>

namespace sse::postgres::transport {

ValueTable::ValueTable(Host& host, Session& session) : host_(host), session_(session) {
  subscriptions_.push_back(host.bus().subscribe<CopyWanted>([this](const CopyWanted& wanted) {
    wanted.rows_from ? readRows(wanted.ticket, *wanted.rows_from) : readState(wanted.ticket);
  }));
  subscriptions_.push_back(host.bus().subscribe<CopyOffered>([this](const CopyOffered& offered) { save(offered); }));
}

void ValueTable::readState(std::uint64_t ticket) {
  call(ticket, "value_state", {session_.token()}, [](const Rows& rows, CopyAnswered& response) {
    response.state = rows.text(0, "state");
    response.version = rows.text(0, "state_version");
  });
}

/// A cursor is the session's token followed by a channel, so that a scan cannot continue after a failover.
void ValueTable::readRows(std::uint64_t ticket, std::string_view cursor) {
  const auto& token = session_.tokenText();
  if (!cursor.empty()) {
    if (!cursor.starts_with(token)) return fail(ticket, "the event log changed while the values were being read");
    cursor.remove_prefix(token.size());
  }
  const auto decode = [token](const Rows& rows, CopyAnswered& response) {
    for (int row = 0; row < rows.size(); ++row) {
      response.rows.push_back({rows.text(row, "name"), rows.text(row, "value")});
    }
    if (!response.rows.empty()) response.next = token + response.rows.back().channel;
  };
  call(ticket, "value_page", {session_.token(), Parameter::bytea(cursor)}, decode);
}

void ValueTable::save(const CopyOffered& offered) {
  ByteaArray names;
  ByteaArray contents;
  for (const auto& row : offered.rows) {
    names.add(row.channel);
    contents.add(row.bytes);
  }
  const auto decode = [](const Rows& rows, CopyAnswered& response) {
    response.version = rows.text(0, "result");
    if (response.version.empty()) response.outcome = Error{Code::Conflict, "another node has saved the values first"};
  };
  call(offered.ticket, "save_values",
       {session_.token(), Parameter::text(offered.version), Parameter::bytea(offered.state), names.parameter(),
        contents.parameter()},
       decode);
}

void ValueTable::call(std::uint64_t ticket, std::string_view function, std::vector<Parameter> arguments,
                      Decode decode) {
  if (!is_open_) return fail(ticket, "the node is not connected to the database");
  const auto on_rows = [this, ticket, decode = std::move(decode)](const Rows& rows) {
    CopyAnswered response{ticket};
    decode(rows, response);
    host_.bus().publish(std::move(response));
  };
  auto& link = session_.requests();
  link.send({link.call(function, std::move(arguments)), on_rows,
             [this, ticket](const SqlError& error) { fail(ticket, error.message); }});
}

void ValueTable::fail(std::uint64_t ticket, const std::string& why) {
  host_.bus().publish(CopyAnswered{ticket, Error{Code::Unavailable, why}});
}

}  // namespace sse::postgres::transport
