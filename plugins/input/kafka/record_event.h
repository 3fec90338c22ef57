#pragma once

#include <librdkafka/rdkafka.h>

#include "input/kafka/config.h"
#include "sse/protocol.h"
#include "sse/result.h"

namespace sse::kafka {

/// Converts a record to an event. A tombstone becomes the removal of its channel's value. Fails if the record lacks a
/// field that the channel template uses, or is Avro or Protobuf. The node validates everything else when the event is
/// published. `event` must be empty or come from an earlier call, whose buffers are reused. [any]
Result<void> convert(const rd_kafka_message_t& record, const Config& config, Publication& event);

}  // namespace sse::kafka
