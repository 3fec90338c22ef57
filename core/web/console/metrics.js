const kLatency = 'sse_stream_delivery_seconds_bucket';

/** How fast events were delivered, of Prometheus text: a Map from `le` to count, summed over labels. */
function latencyBuckets(text) {
  const buckets = new Map();
  for (const line of text.split('\n')) {
    const [, name, labels, value] = line.match(/^(\w+)(\{.*\})? (\S+)/) ?? [];
    if (name !== kLatency) continue;
    const le = Number(labels.match(/le="([^"]*)"/)[1].replace('+Inf', 'Infinity'));
    buckets.set(le, (buckets.get(le) ?? 0) + Number(value));
  }
  return buckets;
}

/** The `share`-quantile of what fell into the buckets between two readings, in seconds; null: nothing did. */
function quantile(before, after, share) {
  const bounds = [...after.keys()].sort((a, b) => a - b);
  const counts = bounds.map((le) => after.get(le) - (before.get(le) ?? 0));
  const total = counts.at(-1) ?? 0;
  if (total <= 0) return null;
  const at = counts.findIndex((each) => each >= share * total);
  const [low, below] = at > 0 ? [bounds[at - 1], counts[at - 1]] : [0, 0];
  if (bounds[at] === Infinity) return low;
  return low + ((bounds[at] - low) * (share * total - below)) / Math.max(counts[at] - below, 1);
}

/** Events a second between two readings of the cluster's sums; null where a node came, went or began anew. */
function ratesOf(before, after) {
  const elapsed = (after.at - before.at) / 1000;
  const same = after.nodes === before.nodes;
  const rate = (key) => (same && after[key] >= before[key] ? (after[key] - before[key]) / elapsed : null);
  return { published: rate('published'), delivered: rate('delivered') };
}
