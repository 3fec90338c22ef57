#pragma once

#include "sse/conformance/report.h"
#include "sse/conformance/subject.h"

/// The parts of `checkTransport`; each connects nodes of its own and leaves nothing behind.
namespace sse::conformance {

// transport_events.cc: what arrives.
void checkEvents(Check& check, const Subject& subject);
void checkVolume(Check& check, const Subject& subject);
void checkFill(Check& check, const Subject& subject);

// transport_breaks.cc: connections that break or were never wanted.
void checkResume(Check& check, const Subject& subject);
void checkHole(Check& check, const Subject& subject);
void checkRemoved(Check& check, const Subject& subject);
void checkStrangers(Check& check, const Subject& subject);

// transport_log.cc: transports that keep a log.
void checkLogEvents(Check& check, const Subject& subject);
void checkLogKeys(Check& check, const Subject& subject);
void checkLogOlder(Check& check, const Subject& subject);
void checkLogLabels(Check& check, const Subject& subject);
void checkLogMarks(Check& check, const Subject& subject);
void checkLogRestart(Check& check, const Subject& subject);

// transport_log_order.cc: the order of deliveries and acknowledgements, on one node and on two.
void checkLogAcknowledgements(Check& check, const Subject& subject);
void checkLogChunks(Check& check, const Subject& subject);
void checkLogStartup(Check& check, const Subject& subject);
void checkLogKeysAfterRestart(Check& check, const Subject& subject);
void checkSharedOrder(Check& check, const Subject& subject);
void checkSharedKeys(Check& check, const Subject& subject);
void checkSharedNotices(Check& check, const Subject& subject);

// transport_log_reads.cc: what reads return, also after deletion and eviction.
void checkLogRanges(Check& check, const Subject& subject);
void checkLogEnd(Check& check, const Subject& subject);
void checkLogDeletion(Check& check, const Subject& subject);
void checkLogDeletionAfterRestart(Check& check, const Subject& subject);
void checkSharedDeletion(Check& check, const Subject& subject);
void checkLogEviction(Check& check, const Subject& subject);

// transport_values.cc: the saved copy of the current values.
void checkCopyRows(Check& check, const Subject& subject);
void checkCopyConflict(Check& check, const Subject& subject);
void checkCopyAfterRestart(Check& check, const Subject& subject);
void checkSharedCopy(Check& check, const Subject& subject);

// transport_peers.cc: peers that do not keep up.
void checkStuckPeer(Check& check, const Subject& subject);
void checkAcknowledged(Check& check, const Subject& subject);

}  // namespace sse::conformance
