cmake_minimum_required(VERSION 3.25)
project(sse-auth-basic VERSION 1.0.0 LANGUAGES CXX)

# Use the SDK of an installed node. If there is none, fetch the SDK from the Git repository.
set(SSE_CLUSTER_REPOSITORY "" CACHE STRING "git URL of sse-cluster")
find_package(SseCluster QUIET)
if(NOT SseCluster_FOUND)
  if(NOT SSE_CLUSTER_REPOSITORY)
    message(FATAL_ERROR "no SDK found: name the folder of an installed node by -DCMAKE_PREFIX_PATH=DIR, "
                        "or the git URL of sse-cluster by -DSSE_CLUSTER_REPOSITORY=URL")
  endif()
  include(FetchContent)
  FetchContent_Declare(SseCluster GIT_REPOSITORY ${SSE_CLUSTER_REPOSITORY} GIT_TAG main GIT_SHALLOW ON)
  FetchContent_MakeAvailable(SseCluster)
endif()

sse_cluster_add_plugin(auth basic plugin.cc users.cc LIBRARIES crypt)
sse_cluster_install_plugin(auth-basic)

enable_testing()
add_executable(users_test users_test.cc users.cc)
target_link_libraries(users_test PRIVATE SseCluster::sdk crypt)
add_test(NAME users COMMAND users_test)
add_dependencies(auth-basic SseCluster::plugin-check) # which the test below runs
add_test(NAME conformance COMMAND SseCluster::plugin-check $<TARGET_FILE:auth-basic>
  --set basic.file=${CMAKE_CURRENT_SOURCE_DIR}/users.json)
