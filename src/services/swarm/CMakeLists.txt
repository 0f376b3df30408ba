if(NOT HAS_SWARM)
  return()
endif()

# Only conclave-swarm links libtorrent, and only manifest.cc and transfers.cc include it. The definitions are those of its
# pkg-config file. Its CMake package would add one in debug builds that changes the layout of its classes.
add_library(conclave::torrent INTERFACE IMPORTED GLOBAL)
target_link_libraries(conclave::torrent INTERFACE ${TORRENT_LIBRARY} ${OPENSSL_LIBRARIES})
target_compile_definitions(conclave::torrent INTERFACE TORRENT_LINKING_SHARED BOOST_ASIO_ENABLE_CANCELIO
  BOOST_ASIO_NO_DEPRECATED TORRENT_USE_OPENSSL TORRENT_USE_LIBCRYPTO TORRENT_SSL_PEERS)

conclave_module(services/swarm COLD APART manifest.cc transfers.cc
  DEPS admin/rollout admin/chubby admin/session client/rollout cli/options cli/command registry process
       client/rollout/core os services/swarm/tracker wire/http env base
  LIBS fmt::fmt conclave::torrent)
