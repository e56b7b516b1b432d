# SPDX-License-Identifier: Apache-2.0
# Run by the build: writes the list FILES to SOURCE, as the table TABLE of console_files.h.

set(type.html "text/html; charset=utf-8")
set(type.css "text/css; charset=utf-8")
set(type.js "text/javascript; charset=utf-8")
set(type.txt "text/plain; charset=utf-8")
set(type.svg "image/svg+xml")

string(REPEAT "." 64 line)
set(arrays "")
set(rows "")
foreach(file ${FILES})
    cmake_path(GET file FILENAME name)
    cmake_path(GET file EXTENSION LAST_ONLY extension)
    string(MAKE_C_IDENTIFIER "${name}" array)
    file(SHA256 "${file}" hash)
    string(SUBSTRING "${hash}" 0 16 hash)
    file(READ "${file}" hex HEX)
    string(REGEX REPLACE "(${line})" "\\1\n" hex "${hex}")
    string(REGEX REPLACE "([0-9a-f][0-9a-f])" "0x\\1," bytes "${hex}")
    string(APPEND arrays "static const uint8_t ${array}[] = {\n${bytes}\n};\n")
    string(APPEND rows
        "    {\"${name}\", \"${type${extension}}\", \"\\\"${hash}\\\"\", ${array}, sizeof ${array}},\n")
endforeach()
file(WRITE "${SOURCE}" "#include \"node/console/console_files.h\"

${arrays}
const struct console_file ${TABLE}[] = {
${rows}    {0},
};
")
