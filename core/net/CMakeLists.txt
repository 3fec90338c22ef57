sse_room(net ROOMS base observe LIBRARIES OpenSSL::SSL)
# This file needs <linux/tcp.h> for newer fields, and that header conflicts with <netinet/tcp.h>.
set_source_files_properties(peer_probe.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
