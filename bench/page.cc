#include "bench/page.h"

#include <algorithm>
#include <cmath>
#include <fstream>
#include <sstream>
#include <string_view>
#include <unistd.h>

#include "bench/log_tables.h"
#include "bench/production/targets.h"
#include "bench/repetition.h"
#include "bench/rows/answers.h"

namespace sse::bench {

namespace {

using enum ServerKind;

struct Column {
  ServerKind server;
  const char* title;
  std::string_view prefix = {};  // prefix of the metric names, if one benchmark row fills several columns
};

struct Line {
  Figure figure;
  const char* title;
};

struct Table {
  const char* name;
  std::vector<Column> columns;
  std::vector<Line> lines;
  std::string_view corner = {};  // the heading of the first column
};

constexpr const char* kNatsPrefix = "nats_";

const std::vector<Column> kBrokers{
    {Ours, "sse-cluster"}, {Nchan, "Nchan"}, {Mercure, "Mercure"}, {Centrifugo, "Centrifugo"}};
const Line kFanOut{{"fanout-64", "events_per_s"}, "Fan-out to 10,000 subscribers (deliveries/s)"};
const Line kPublishes{{"publish-32x1", "acknowledged_per_s"}, "Publishing over 32 connections (events/s)"};
const Line kIdle{{"idle", "bytes_per_subscriber"}, "Memory per idle subscriber, excluding the kernel (bytes)"};
const Line kLatency{{"latency", "p99_us"}, "Delivery latency, p99 (µs)"};
const Line kAppends{{"durable", "many_cpu_us_per_publish"}, "CPU per append, 64 streams (µs)"};

const std::vector<Table> kTables{
    {"brokers",
     {kBrokers[0], {Hub, "sse-cluster as a Mercure hub"}, kBrokers[1], kBrokers[2], kBrokers[3]},
     {kFanOut,
      {{"burst-8", "events_per_s"}, "Fan-out in bursts of 8 events (deliveries/s)"},
      {{"many", "deliveries_per_s"}, "10,000 channels with one subscriber each (deliveries/s)"},
      kPublishes,
      {{"publish-stored", "acknowledged_per_s"}, "Publishing over 64 connections, synced to disk (events/s)"},
      kIdle,
      {{"latency", "p50_us"}, "Delivery latency, p50 (µs)"},
      kLatency}},
    {"floor",
     {kBrokers[0], {Floor, "Floor"}, kBrokers[1]},
     {{{"fanout-64", "cpu_us_per_event"}, "Delivery, in a fan-out to 10,000 subscribers"},
      {{"many", "cpu_us_per_delivery"}, "Publish and delivery, with 10,000 channels"},
      {{"publish-1x1", "cpu_us_per_publish"}, "Publish, one request at a time"},
      {{"publish-4x32", "cpu_us_per_publish"}, "Publish, 128 requests in flight"},
      {{"connect", "cpu_us_per_connect"}, "New connection, 400 in the accept queue"}}},
    {"durable",
     {{Durable, "sse-cluster"}, {Electric, "Electric's server"}, {Reference, "Node.js reference server"}},
     {{{"durable", "one_cpu_us_per_publish"}, "CPU per append, one request at a time (µs)"},
      kAppends,
      {{"durable", "live_cpu_us_per_event"}, "CPU per delivery, 1,000 readers (µs)"}}},
    {"million",
     {{Ours, "Memory per stream (bytes)"}},
     {{{"million", "one_bytes"}, "One channel"},
      {{"million", "shared_bytes"}, "Three shared channels"},
      {{"million", "own_bytes"}, "Three private channels"}}},
    {"values",
     {kBrokers[0], {Ours, "NATS key-value store", kNatsPrefix}},
     {{{"values", "bytes"}, "Memory per value (bytes)"},
      {{"values", "snapshot_cpu_s"}, "CPU time for a snapshot of all values (s)"},
      {{"values", "part_ms"}, "Time to read 1,000 of the values (ms)"}}},
    {"kafka",
     {{Ours, "Kafka", "records_"},
      {Ours, "HTTP batches with idempotency keys", "http_keys_"},
      {Ours, "HTTP batches without keys", "http_"}},
     {{{"kafka", "per_s"}, "Events per second"}, {{"kafka", "cpu_us"}, "CPU per event (µs)"}}},
    {"features",
     {kBrokers[0]},
     {{{"http2", "cpu_us_per_event"}, "HTTP/2, 200 streams per connection: CPU per delivery (µs)"},
      {{"tls", "cpu_ratio"}, "TLS: CPU per delivery (ratio)"},
      {{"tls", "bytes_per_subscriber"}, "TLS: memory per idle subscriber (bytes)"},
      {{"gzip", "cpu_ratio"}, "gzip: CPU per delivery (ratio)"},
      {{"gzip", "wire_ratio"}, "gzip: compression factor on the wire"},
      {{"publish-jwt", "cpu_ratio"}, "Cached JWT: CPU per publish (ratio)"},
      {{"publish-schema", "base_cpu_us_per_publish"}, "Chat message without a filter: CPU per publish (µs)"},
      {{"publish-schema", "cpu_us_per_publish"}, "Chat message, validated and stamped: CPU per publish (µs)"},
      {{"relay", "reader_cpu_us"}, "Relay: CPU per event on each receiving node (µs)"},
      {{"relay", "added_p50_us"}, "Relay: added delivery latency, p50 (µs)"}}},
};

constexpr const char* kUserMemory = "Memory per user, excluding the kernel (bytes)";
constexpr const char* kConnectCpu = "CPU per new connection (µs)";
constexpr const char* kBroadcastCpu = "CPU per delivery of a broadcast (µs)";
constexpr const char* kPrivateMedian = "Latency of a private event, p50 (µs)";
constexpr const char* kPrivateTail = "Latency of a private event, p99 (µs)";

std::vector<Line> productionLines(const char* row) {
  return {{{row, "bytes"}, kUserMemory},
          {{row, "churn_bytes"}, "Memory per user after all have reconnected (bytes)"},
          {{row, "connect_us"}, kConnectCpu},
          {{row, "broadcast_us"}, kBroadcastCpu},
          {{row, "private_us"}, "CPU per private event, published and delivered (µs)"},
          {{row, "private_p50_us"}, kPrivateMedian},
          {{row, "private_p99_us"}, kPrivateTail}};
}

std::vector<Line> crowdLines(const char* row) {
  return {{{row, "quiet_p99_us"}, "Latency, p99 (µs), while the crowd does nothing"},
          {{row, "connect_p99_us"}, "… connects"},
          {{row, "broadcast_p99_us"}, "… receives broadcasts"},
          {{row, "disconnect_p99_us"}, "… disconnects"},
          {{row, "resume_p99_us"}, "… resumes with 100 missed events each"},
          {{row, "values_p99_us"}, "… loads 100 current values each"},
          {{row, "connect_ms"}, "Time until the whole crowd is connected (ms)"},
          {{row, "newcomer_ms"}, "Slowest publish or health check on a new connection meanwhile (ms)"}};
}

const Table kProductionHeadline{
    "production-headline",
    kBrokers,
    {{{"production-tls", "bytes"}, kUserMemory},
     {{"production-tls", "connect_us"}, kConnectCpu},
     {{"production-tls", "broadcast_us"}, kBroadcastCpu},
     {{"production-tls", "private_p50_us"}, kPrivateMedian},
     {{"production-crowd-tls", "connect_p99_us"}, "Latency of a private event while 4,000 users connect, p99 (µs)"}},
    "Signed-in users, TLS and HTTP/2"};

/// Each of these tables has the name of the benchmark row that it shows.
const std::vector<Table> kProductionTables{
    {"production-tls", kBrokers, productionLines("production-tls"), "TLS and HTTP/2"},
    {"production-plain", kBrokers, productionLines("production-plain"), "Plain HTTP/1.1"},
    {"production-crowd-tls", kBrokers, crowdLines("production-crowd-tls"), "TLS and HTTP/2"},
    {"production-crowd-plain", kBrokers, crowdLines("production-crowd-plain"), "Plain HTTP/1.1"},
    {"production-redis",
     {kBrokers[0]},
     {{{"production-redis", "redis_us"}, "Redis CPU per private event (µs)"},
      {{"production-redis", "private_us"}, "CPU of all nodes per private event (µs)"},
      {{"production-redis", "private_p50_us"}, kPrivateMedian},
      {{"production-redis", "private_p99_us"}, kPrivateTail},
      {{"production-redis", "deploy_ms"}, "Deploy: time until all users have caught up (ms)"},
      {{"production-redis", "deploy_p50_us"}, "Deploy: latency for users who were already there, p50 (µs)"},
      {{"production-redis", "deploy_p99_us"}, "Deploy: latency for users who were already there, p99 (µs)"}},
     "Three nodes on Redis"},
};

std::string partOf(const std::string& name, const std::string& text) {
  return text.empty() ? "" : "<!-- bench:" + name + " -->\n\n" + text + "\n";
}

/// The column's title, followed by the version if the column shows another project's server.
std::string headingOf(const Column& column, const Versions& versions) {
  std::string version;
  if (!isSseCluster(column.server)) version = versions.of(column.server);
  if (column.prefix == kNatsPrefix) version = versions.values_nats;
  return column.title + (version.empty() ? "" : " " + version);
}

Figure figureOf(const Line& line, const Column& column) {
  return {line.figure.row, std::string(column.prefix) + line.figure.metric};
}

std::optional<double> cellOf(const std::vector<Record>& records, const Line& line, const Column& column) {
  return medianOf(records, figureOf(line, column), column.server);
}

std::string textOf(const Table& table, const std::vector<Record>& records, const Versions& versions) {
  std::string body;
  for (const auto& line : table.lines) {
    if (!cellOf(records, line, table.columns.front())) continue;
    body.append("| ").append(line.title);
    for (const auto& column : table.columns) {
      body.append(" | ").append(showFigure(records, figureOf(line, column), column.server));
    }
    body += " |\n";
  }
  std::string head = table.corner.empty() ? "| |" : "| " + std::string(table.corner) + " |";
  std::string rule = "| --- |";
  for (const auto& column : table.columns) {
    head.append(" ").append(headingOf(column, versions)).append(" |");
    rule += " ---: |";
  }
  return body.empty() ? "" : head + "\n" + rule + "\n" + body;
}

std::string answersTable(const std::vector<Record>& records) {
  if (std::ranges::find(records, "answers", &Record::row) == records.end()) return {};
  std::string text =
      "| | All nodes | Control thread | Storage server | All nodes (×10) | Control thread (×10) | "
      "Storage server (×10) |\n"
      "| --- | ---: | ---: | ---: | ---: | ---: | ---: |\n";
  for (const auto& setup : answerSetups()) {
    text.append("| ").append(setup.title());
    for (const size_t together : kChunksPerWrite) {
      for (const char* part : kAnswerParts) {
        text.append(" | ").append(showFigure(records, {"answers", setup.metric(together, part)}, Ours));
      }
    }
    text += " |\n";
  }
  return text;
}

std::string processorName() {
  std::ifstream file("/proc/cpuinfo");
  std::string text;
  while (std::getline(file, text)) {
    if (text.starts_with("model name")) return text.substr(text.find(": ") + 2);
  }
  return "unknown processor";
}

std::string hardwareText() {
  return "Machine: " + processorName() + ", " + std::to_string(sysconf(_SC_NPROCESSORS_ONLN)) + " CPUs.";
}

std::string machineText(const std::vector<Record>& records, size_t runs, const Versions& versions) {
  if (std::ranges::all_of(records, hasOwnTables, &Record::row)) return {};
  double wrong = 0;
  for (const auto server : kOwnServers) wrong += wrongOf(records, server).value_or(0);
  return hardwareText() + " Results are medians of at least " + std::to_string(runs) +
         " runs.\nEvents that sse-cluster " + versions.of(Ours) + " lost, duplicated or reordered: " + show(wrong) +
         ".\nUnless stated otherwise, the event log of a persistent transport is full, with a size limit of " +
         std::to_string(kSmallLogBytes / kMiB) + " MiB.\n";
}

std::string withCaption(const std::string& table, const std::string& caption) {
  return table.empty() ? "" : table + "\n" + caption + "\n";
}

std::string productionParts(const std::vector<Record>& records, const Versions& versions) {
  // The headline combines two rows, and would lose lines if it were updated from only one of them.
  const auto is_measured = [&](const Line& line) { return medianOf(records, line.figure, Ours).has_value(); };
  const bool is_complete = std::ranges::all_of(kProductionHeadline.lines, is_measured);
  std::string text =
      is_complete ? partOf(kProductionHeadline.name, textOf(kProductionHeadline, records, versions)) : "";
  for (const Table& table : kProductionTables) {
    const auto runs = std::ranges::count_if(
        records, [&](const Record& record) { return record.row == table.name && record.server == Ours; });
    std::string caption = hardwareText();
    if (medianOf(records, {table.name, "redis_us"}, Ours)) caption += " Storage server: Redis " + versions.redis + ".";
    caption += runs == 1 ? " One run" : " Medians of " + std::to_string(runs) + " runs";
    caption += " with " + show(medianOf(records, {table.name, "users"}, Ours)) + " users.";
    text += partOf(table.name, withCaption(textOf(table, records, versions), caption));
  }
  return text;
}

}  // namespace

bool hasOwnTables(const std::string& row) { return isLogRow(row) || isProductionRow(row); }

bool isPublishedRow(const std::string& row) {
  const auto shows_row = [&](const Table& table) {
    return std::ranges::any_of(table.lines, [&](const Line& line) { return line.figure.row == row; });
  };
  return row == "answers" || hasOwnTables(row) || std::ranges::any_of(kTables, shows_row);
}

bool isPublishedFigure(const Figure& figure) {
  const auto shows_figure = [&](const Table& table) {
    for (const Line& line : table.lines) {
      for (const Column& column : table.columns) {
        if (line.figure.row == figure.row && figureOf(line, column).metric == figure.metric) return true;
      }
    }
    return false;
  };
  return figure.row == "answers" || isInLogTables(figure) || std::ranges::any_of(kTables, shows_figure) ||
         std::ranges::any_of(kProductionTables, shows_figure);
}

std::string pageParts(const std::vector<Record>& records, size_t runs, const Versions& versions) {
  std::string text = partOf("machine", machineText(records, runs, versions));
  for (const auto& table : kTables) text += partOf(table.name, textOf(table, records, versions));
  text += productionParts(records, versions);
  const std::string storage = "Storage servers: Redis " + versions.redis + " and NATS " + versions.nats + ".";
  text += partOf("answers", withCaption(answersTable(records), storage));
  const std::string log_setup = hardwareText() + " Storage server: Redis " + versions.redis + ".";
  const std::string medians = " Results and ratios are medians of at least " + std::to_string(runs) + " runs.";
  text += partOf("log-publishing", withCaption(logTable(records, versions), log_setup + medians));
  text += partOf("log-capacity", logCapacityTable(records));
  return text + partOf("log-startup", withCaption(startupTable(records, versions), log_setup));
}

std::string chartOf(const std::vector<Record>& records, const Versions& versions) {
  constexpr int kRow = 24;
  constexpr int kLeft = 170;
  constexpr double kLongest = 390;
  std::ostringstream svg;
  int y = 0;
  for (const auto& line : {kFanOut, kPublishes}) {
    y += kRow + 8;
    svg << "<text x='16' y='" << y << "' font-weight='bold'>" << line.title << "</text>\n";
    double most = 1;
    for (const auto& column : kBrokers)
      most = std::max(most, medianOf(records, line.figure, column.server).value_or(0));
    for (const auto& column : kBrokers) {
      const auto value = cellOf(records, line, column);
      if (!value) continue;
      y += kRow;
      const auto width = std::lround(kLongest * *value / most);
      svg << "<text x='16' y='" << y << "'>" << headingOf(column, versions) << "</text>";
      svg << "<rect x='" << kLeft << "' y='" << y - 13 << "' width='" << width << "' height='16' fill='"
          << (column.server == Ours ? "#1f6feb" : "#9aa4af") << "'/>";
      svg << "<text x='" << kLeft + width + 6 << "' y='" << y << "'>" << show(value) << "</text>\n";
    }
  }
  return "<svg xmlns='http://www.w3.org/2000/svg' width='640' height='" + std::to_string(y + kRow) +
         "' font-family='sans-serif' font-size='13'>\n<rect width='100%' height='100%' fill='white'/>\n" + svg.str() +
         "</svg>\n";
}

}  // namespace sse::bench
