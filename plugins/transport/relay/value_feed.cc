#include "transport/relay/value_feed.h"

namespace sse::relay {

ValuePage ValueFeed::respond(const ValueQuery& query) {
  if (requests_++ == 0) other_groups_ = query.groups != values_.query(0).groups;
  latest_query_ = query;
  handed_over_ = sent_last_page_;
  auto page = values_.read(query);
  sent_last_page_ = sent_last_page_ || (handing_over_ && !page.more);
  return page;
}

bool ValueFeed::isPeerCurrent() const {
  if (!latest_query_) return false;
  const auto page = values_.read(*latest_query_);
  return page.batch.events.empty() && !page.more;
}

}  // namespace sse::relay
