# SPDX-License-Identifier: Apache-2.0
# Compiles the sources of a target in groups. Much of a first build goes to starting the compiler
# and reading the same headers, which a group does once. However, a rebuild after an edit is slower,
# clones do not share the cached objects, and only clang-tidy notices a missing #include.
# TIDEMARK_UNITY therefore chooses the targets.

function(tidemark_unity target)
    find_program(TIDEMARK_PYTHON python3 HINTS /usr/bin REQUIRED)
    set(script "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/unity_groups.py")
    get_target_property(folder ${target} SOURCE_DIR)
    get_target_property(includes ${target} INCLUDE_DIRECTORIES)
    get_target_property(sources ${target} SOURCES)
    list(REMOVE_ITEM includes "${TIDEMARK_GENERATED}")
    list(TRANSFORM sources PREPEND "${folder}/" REGEX "^[^/]")
    execute_process(COMMAND "${TIDEMARK_PYTHON}" -BS "${script}" ${includes} -- ${sources}
        OUTPUT_VARIABLE groups COMMAND_ERROR_IS_FATAL ANY)
    foreach(source group IN ZIP_LISTS sources groups)
        set_source_files_properties("${source}" TARGET_DIRECTORY ${target}
            PROPERTIES UNITY_GROUP ${target}_${group})
    endforeach()
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
    # An edit can add a name that another source of the group has.
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources} "${script}")
endfunction()
