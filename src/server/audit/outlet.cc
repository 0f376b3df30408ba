#include "server/audit/outlet.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <utility>

#include "os/fd.h"
#include "os/log/open_log_file.h"

namespace conclave::server {
namespace {

Result<os::Fd> open_for_append(const std::string& path) {
  os::Fd fd(path.empty() ? ::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0) : os::open_log_file(path, O_NONBLOCK));
  if (fd) return fd;
  return fail(ErrorKind::io, fmt::format("cannot open the audit log {}: {}", path.empty() ? "on standard output" : path,
                                         std::strerror(errno)));
}

class FileOutlet final : public Outlet {
 public:
  FileOutlet(std::string path, os::Fd fd) : path_(std::move(path)), fd_(std::move(fd)) {}

  Written write(std::span<const std::string> lines) override {
    std::string text(torn_ ? "\n" : "");
    for (const std::string& line : lines) text += line + "\n";
    Written out;
    size_t sent = 0;
    while (sent < text.size() && out.fault.empty()) {
      const ssize_t n = ::write(fd_.get(), text.data() + sent, text.size() - sent);
      if (n >= 0) {
        sent += static_cast<size_t>(n);
      } else if (errno == EAGAIN) {  // a program that shares standard output made it non-blocking
        pollfd room{.fd = fd_.get(), .events = POLLOUT, .revents = 0};
        ::poll(&room, 1, -1);
      } else if (errno != EINTR) {
        out.fault = std::strerror(errno);
      }
    }
    const std::string_view whole = std::string_view(text).substr(0, sent);
    out.lines = static_cast<size_t>(std::ranges::count(whole, '\n')) - (torn_ && sent > 0 ? 1 : 0);
    if (sent > 0) torn_ = whole.back() != '\n';
    return out;
  }

  Result<> reopen() override {
    if (path_.empty()) return {};
    auto fd = open_for_append(path_);
    if (!fd) return std::unexpected(fd.error());
    fd_ = *std::move(fd);
    torn_ = false;
    return {};
  }

 private:
  const std::string path_;
  os::Fd fd_;
  bool torn_ = false;  // the last line was cut short: the next one must not continue it
};

// systemd's native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL): a datagram an entry, or a sealed file in memory if it
// is too long for one.
class JournalOutlet final : public Outlet {
 public:
  JournalOutlet(os::Fd fd, const sockaddr_un& address) : fd_(std::move(fd)), address_(address) {}

  Written write(std::span<const std::string> lines) override {
    Written out;
    for (const std::string& line : lines) {
      if (!send(fmt::format("PRIORITY=6\nSYSLOG_IDENTIFIER=conclave-audit\nMESSAGE={}\n", line))) {
        out.fault = std::strerror(errno);
        break;
      }
      ++out.lines;
    }
    return out;
  }

 private:
  bool send(std::string entry) {
    iovec data{.iov_base = entry.data(), .iov_len = entry.size()};
    msghdr message{};
    message.msg_name = &address_;
    message.msg_namelen = sizeof(address_);
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    if (send(message)) return true;
    return errno == EMSGSIZE && send_as_file(entry, message);
  }

  bool send_as_file(const std::string& entry, msghdr message) {
    const os::Fd file(::memfd_create("conclave-audit", MFD_CLOEXEC | MFD_ALLOW_SEALING));
    if (!file || ::write(file.get(), entry.data(), entry.size()) != static_cast<ssize_t>(entry.size()) ||
        ::fcntl(file.get(), F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE | F_SEAL_SEAL) != 0) {
      return false;
    }
    alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
    iovec nothing{};  // qemu-user drops a message that has no vector at all
    message.msg_iov = &nothing;
    message.msg_control = control;
    message.msg_controllen = sizeof(control);
    cmsghdr* const header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(sizeof(int));
    const int fd = file.get();
    std::memcpy(CMSG_DATA(header), &fd, sizeof(fd));
    return send(message);
  }

  bool send(const msghdr& message) {
    ssize_t n = 0;
    do {
      n = ::sendmsg(fd_.get(), &message, MSG_NOSIGNAL);
    } while (n < 0 && errno == EINTR);
    return n >= 0;
  }

  os::Fd fd_;
  sockaddr_un address_;
};

}  // namespace

Result<std::unique_ptr<Outlet>> open_file_outlet(const std::string& path) {
  auto fd = open_for_append(path);
  if (!fd) return std::unexpected(fd.error());
  return std::make_unique<FileOutlet>(path, *std::move(fd));
}

Result<std::unique_ptr<Outlet>> open_journal_outlet(const std::string& socket) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if (socket.size() >= sizeof(address.sun_path)) return fail(ErrorKind::invalid_argument, socket + " is too long");
  std::ranges::copy(socket, address.sun_path);
  // Entries go to the address, not over a connection: the journal may be started anew.
  const os::Fd probe(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  os::Fd fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!fd || !probe || ::connect(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
    return fail(ErrorKind::io, fmt::format("cannot connect to the systemd journal for the audit log: {}: {}", socket,
                                           std::strerror(errno)));
  }
  return std::make_unique<JournalOutlet>(std::move(fd), address);
}

}  // namespace conclave::server
