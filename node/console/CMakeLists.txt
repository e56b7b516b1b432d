# SPDX-License-Identifier: Apache-2.0
# Turns the console and its two libraries into C arrays.

set(TIDEMARK_JAVASCRIPT_DIR /usr/share/javascript CACHE PATH
    "The folder with codemirror/ (version 5) and chart.js/ (version 3)")
set(TIDEMARK_JAVASCRIPT_NOTICES
    /usr/share/doc/libjs-codemirror/copyright /usr/share/doc/libjs-chart.js/copyright
    CACHE STRING "The files with the licence notices of both libraries")

set(library_files
    codemirror/lib/codemirror.js
    codemirror/lib/codemirror.css
    codemirror/mode/sql/sql.js
    codemirror/addon/hint/show-hint.js
    codemirror/addon/hint/show-hint.css
    chart.js/chart.min.js)
list(TRANSFORM library_files PREPEND "${TIDEMARK_JAVASCRIPT_DIR}/")
file(GLOB own_files CONFIGURE_DEPENDS *.html *.css *.js *.svg)
foreach(file ${library_files} ${TIDEMARK_JAVASCRIPT_NOTICES})
    if(NOT EXISTS "${file}")
        message(WARNING "${file} is missing, so tidemarkd will have no web console. Install "
            "libjs-codemirror and libjs-chart.js, or set TIDEMARK_JAVASCRIPT_DIR and "
            "TIDEMARK_JAVASCRIPT_NOTICES.")
        set(own_files "${CMAKE_CURRENT_SOURCE_DIR}/absent/index.html")
        set(library_files "")
        set(TIDEMARK_JAVASCRIPT_NOTICES "${CMAKE_SOURCE_DIR}/LICENSE")
        break()
    endif()
endforeach()

# The notices must accompany every copy of the libraries, so the program has them too.
set(notices "${CMAKE_CURRENT_BINARY_DIR}/notices.txt")
add_custom_command(OUTPUT "${notices}"
    COMMAND "${CMAKE_COMMAND}" -E cat ${TIDEMARK_JAVASCRIPT_NOTICES} > "${notices}"
    DEPENDS ${TIDEMARK_JAVASCRIPT_NOTICES} VERBATIM)
list(APPEND library_files "${notices}")

add_library(tidemark_console_files STATIC)
tidemark_own_code(tidemark_console_files)
foreach(table own_files library_files)
    set(source "${CMAKE_CURRENT_BINARY_DIR}/console_${table}.c")
    add_custom_command(OUTPUT "${source}"
        COMMAND "${CMAKE_COMMAND}" "-DFILES=${${table}}" "-DSOURCE=${source}"
            -DTABLE=console_${table} -P "${CMAKE_CURRENT_SOURCE_DIR}/embed_files.cmake"
        DEPENDS ${${table}} embed_files.cmake
        VERBATIM)
    target_sources(tidemark_console_files PRIVATE "${source}")
endforeach()
