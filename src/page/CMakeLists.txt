# The page is one file: its scripts and styles are put together by tools/page.py, packed, and compiled in as bytes.
file(GLOB_RECURSE page_sources CONFIGURE_DEPENDS *.ts *.tsx *.css page.html)
set(page_content ${CMAKE_BINARY_DIR}/generated/page/content.cc)
add_custom_command(OUTPUT ${page_content}
  COMMAND ${CONCLAVE_PYTHON} ${CMAKE_SOURCE_DIR}/tools/page.py ${CMAKE_CURRENT_SOURCE_DIR} ${page_content}
          ${CONCLAVE_ESBUILD} ${CONCLAVE_PREACT}
  DEPENDS ${page_sources} ${CMAKE_SOURCE_DIR}/tools/page.py VERBATIM)

conclave_module(page COLD DEPS base LIBS fmt::fmt ${Z_LIBRARY})
target_sources(conclave_page PRIVATE ${page_content})
