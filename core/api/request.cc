#include "api/request.h"

namespace sse::api {
namespace {

std::size_t sizeOf(const Request& request) {
  const auto& head = request.head;
  std::size_t size = request.body.size() + request.channel.size() + request.client.size();
  size += head.method_text.size() + head.target.size() + head.path.size() + head.query.size();
  for (const auto& line : head.headers()) size += line.name.size() + line.value.size();
  return size;
}

}  // namespace

KeptRequest::KeptRequest(const Request& request, memory::BufferBudget& buffers)
    : connection_(request.connection.id()),
      verb_(request.verb),
      charge_(buffers, memory::Use::Waiting, request.body.size()),
      head_(request.head) {
  text_.reserve(sizeOf(request));  // a reallocation would invalidate the views
  for (auto* view : {&head_.method_text, &head_.target, &head_.path, &head_.query}) *view = own(*view);
  headers_.reserve(request.head.headers().size());
  for (const auto& line : request.head.headers()) headers_.push_back({own(line.name), own(line.value)});
  body_ = own(request.body);
  channel_ = own(request.channel);
  client_ = own(request.client);
}

std::string_view KeptRequest::own(std::string_view part) {
  const auto begin = text_.size();
  text_ += part;
  return std::string_view(text_).substr(begin);
}

void KeptRequest::handOver(server::Exchange& connection, const std::function<void(const Request&)>& handle) const {
  http::Head head;
  static_cast<http::HeadFields&>(head) = head_;
  for (const auto& line : headers_) (void)head.add(line.name, line.value);
  const server::Exchange::Answering answering(connection, &head);
  handle({connection, head, body_, verb_, channel_, client_});
}

}  // namespace sse::api
