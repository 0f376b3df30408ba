// The limit on open files of this process, sockets included.
//
// The last descriptors are a reserve for the replica itself: connections to the others, its journal, snapshots.
// Connections of clients never get them; otherwise a few thousand clients could cut a replica off from its cell and its
// disk.
#pragma once

#include <cstdint>
#include <string_view>

namespace conclave::os {

// At present.
int64_t open_files_max();
// For a program that serves, at its start. Raises the limit as far as this process may: 1,024, where shells and systemd
// leave it, is for programs that use select(), so none that is started afterwards must inherit this. Says so if the
// limit stays below what `clients` connections need, which `settings` allow.
void make_room_for_clients(std::string_view component, int64_t clients, std::string_view settings);
// Is a descriptor that was the lowest free one of the reserve? Operators may use the first quarter of that.
bool is_reserved(int fd, bool is_for_operator = false);
// Returns whether fewer than `wanted` descriptors are left for clients.
bool lacks_descriptors(int wanted = 1);

}  // namespace conclave::os
