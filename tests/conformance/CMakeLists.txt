# The suite's own test, that it finds what is wrong with the plugins of the zoo, and one test for each plugin of this
# tree. A plugin that needs options has them in settings/<kind>-<name>.txt, one key=value a line, in which @HERE@ is this
# folder and @FOLDER@ one that the plugin may write to. A plugin that needs a server has a program that runs a command
# with one, servers/<kind>-<name>; its test is skipped where that server is not installed.
# Most of its time the suite waits for what a broken plugin does not do, so the longest tests are entries of their own.
set(longest "a transport that spoils events is found")
sse_tests(conformance ${CMAKE_CURRENT_SOURCE_DIR} LIBRARIES sse_config
  ARGUMENTS "--test-case-exclude=${longest}" --test-suite-exclude=inputs)
add_test(NAME conformance_inputs COMMAND test_conformance --test-suite=inputs --no-skipped-summary)
add_test(NAME conformance_spoiled COMMAND test_conformance "--test-case=${longest}" --no-skipped-summary)
set_tests_properties(conformance conformance_inputs conformance_spoiled PROPERTIES COST 100) # they begin
add_dependencies(test_conformance sse-plugin-check)

# Only the entries that end in _timing limit how long a plugin's calls may take.
set(without_time_limits ENVIRONMENT SSE_PLUGIN_CHECK_TIMING=off)
set(with_time_limits ENVIRONMENT_MODIFICATION SSE_PLUGIN_CHECK_TIMING=unset:)
set_tests_properties(conformance conformance_inputs conformance_spoiled PROPERTIES ${without_time_limits})
set_tests_properties(conformance_timing PROPERTIES ${with_time_limits})

function(conformance_test name)
  add_test(NAME conformance_${name} COMMAND ${ARGN})
  add_test(NAME conformance_${name}_timing COMMAND ${ARGN})
  set_tests_properties(conformance_${name} PROPERTIES SKIP_RETURN_CODE 77 ${without_time_limits})
  set_tests_properties(conformance_${name}_timing PROPERTIES SKIP_RETURN_CODE 77 ${with_time_limits})
endfunction()

get_property(plugins GLOBAL PROPERTY SSE_PLUGINS)
foreach(plugin ${plugins})
  get_target_property(name ${plugin} OUTPUT_NAME)
  if(name MATCHES "^(auth-webhook|discovery-dns)$") # network_test.cc runs them with real servers
    add_dependencies(test_conformance ${plugin})
  endif()
  set(settings ${CMAKE_CURRENT_SOURCE_DIR}/settings/${name}.txt)
  set(arguments "")
  if(EXISTS ${settings})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${settings})
    file(STRINGS ${settings} lines)
    foreach(line ${lines})
      string(REPLACE "@HERE@" ${CMAKE_CURRENT_SOURCE_DIR} line "${line}")
      string(REPLACE "@FOLDER@" ${CMAKE_CURRENT_BINARY_DIR}/${name} line "${line}")
      file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/${name})
      list(APPEND arguments --set "${line}")
    endforeach()
  endif()
  set(server ${CMAKE_CURRENT_SOURCE_DIR}/servers/${name})
  if(NOT EXISTS ${server})
    set(server "")
  endif()
  if(name STREQUAL "filter-schema")
    list(APPEND arguments --event [[chat/1={"text":"hello"}]])
  endif()
  set(command $<TARGET_FILE:sse-plugin-check> $<TARGET_FILE:${plugin}> ${arguments})
  conformance_test(${name} ${server} ${command})
  if(name STREQUAL "transport-redis")
    conformance_test(${name}_batches ${server} ${command} --set redis.batch=true --set redis.index_span=8)
    conformance_test(${name}_packs ${server} ${command} --set redis.pack=true --only log:)
  elseif(name STREQUAL "transport-nats")
    conformance_test(${name}_packs ${server} ${command} --set nats.pack=true --only log:)
  elseif(server AND name MATCHES "^input-")
    conformance_test(${name}_unreachable ${command} --only life:)
  endif()
endforeach()
