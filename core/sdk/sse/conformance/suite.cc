#include "sse/conformance/suite.h"

#include "sse/conformance/auth.h"
#include "sse/conformance/descriptor.h"
#include "sse/conformance/discovery.h"
#include "sse/conformance/filter.h"
#include "sse/conformance/input.h"
#include "sse/conformance/lifecycle.h"
#include "sse/conformance/protocol.h"
#include "sse/conformance/transport.h"

namespace sse::conformance {

void checkPlugin(Report& report, const Subject& subject) {
  if (!checkDescriptor(report, subject) || !checkLifecycle(report, subject)) return;
  switch (subject.descriptor->kind) {
    case Kind::Discovery: return checkDiscovery(report, subject);
    case Kind::Transport: return checkTransport(report, subject);
    case Kind::Auth: return checkAuth(report, subject);
    case Kind::Protocol: return checkProtocol(report, subject);
    case Kind::Input: return checkInput(report, subject);
    case Kind::Filter: return checkFilter(report, subject);
  }
}

}  // namespace sse::conformance
