# SPDX-License-Identifier: Apache-2.0
# scripts/build-commit adds this file to the dev build of another commit, to compile its large
# components in groups.
include("${CMAKE_CURRENT_LIST_DIR}/TidemarkUnity.cmake")
add_compile_options(-w)

function(group_components)
    foreach(component base proto tsdb rpc sql node cli)
        if(TARGET tidemark_${component})
            tidemark_unity(tidemark_${component})
        endif()
    endforeach()
endfunction()

cmake_language(DEFER CALL group_components)
