// Notifications for systemd, or another service manager that sets $NOTIFY_SOCKET (sd_notify(3)).
#pragma once

#include <string>
#include <string_view>

namespace conclave::process {

enum class Transition { none, ready, stopping };

// Returns $NOTIFY_SOCKET, or an empty string.
std::string notify_socket();

// `status` is the line for `systemctl status`. Never blocks. Returns false if the message was not delivered.
bool notify(const std::string& socket, Transition transition, std::string_view status);

}  // namespace conclave::process
