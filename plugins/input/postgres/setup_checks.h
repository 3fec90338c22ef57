#pragma once

#include <string>

#include "shared/postgres/rows.h"
#include "sse/result.h"

/// Decides whether the node may and can use the outbox in its search path. An outbox belongs to the cluster whose event
/// log is in the same schema.
///
/// The SQL expects the setting `sse.schema` to be the schema in `postgres.url`, or empty. It has no DO blocks, because
/// the node's role may lack the privilege to use PL/pgSQL.
namespace sse::postgres {

/// Returns the query whose result `checkSetup` reads. [any]
std::string setupQuery();
/// Fails with a remedy if the outbox is missing, belongs to another cluster, or lacks a grant. [any]
Result<void> checkSetup(const Rows& found);

/// Returns statements that hide another cluster's outbox from the rest of a transaction. Every transaction needs them,
/// because dropping a table or revoking a privilege changes what the search path finds. [any]
std::string hideForeignOutbox();

}  // namespace sse::postgres
