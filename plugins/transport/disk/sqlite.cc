#include "transport/disk/sqlite.h"

#include <cerrno>
#include <cstring>
#include <sqlite3.h>

namespace sse::disk {
namespace {

/// Returns the last errno of an operation on the WAL or the database file, or 0 if it is unknown.
int reasonOf(sqlite3* database) {
  int reason = 0;
  for (const int which : {SQLITE_FCNTL_JOURNAL_POINTER, SQLITE_FCNTL_FILE_POINTER}) {
    sqlite3_file* file = nullptr;
    if (database == nullptr || reason != 0) break;
    if (sqlite3_file_control(database, "main", which, static_cast<void*>(&file)) != SQLITE_OK || file == nullptr)
      continue;
    if (file->pMethods != nullptr) file->pMethods->xFileControl(file, SQLITE_FCNTL_LAST_ERRNO, &reason);
  }
  return reason;
}

}  // namespace

Error errorOf(const SQLite::Exception& exception, sqlite3* database) {
  Error full{Code::LimitReached, "no space is left for events"};
  switch (exception.getErrorCode() & 0xff) {
    case SQLITE_FULL: return full;
    case SQLITE_IOERR: {
      const int reason = reasonOf(database);
      if (reason == ENOSPC || reason == EDQUOT) return full;
      return {Code::System,
              std::string(exception.what()) + (reason != 0 ? ": " + std::string(std::strerror(reason)) : "")};
    }
    case SQLITE_CORRUPT:
    case SQLITE_NOTADB: return {Code::Conflict, exception.what()};
    default: return {Code::System, exception.what()};
  }
}

}  // namespace sse::disk
