#include "admin/etcd/convert/small_file.h"

#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

#include "os/error.h"
#include "os/fd.h"

namespace conclave::cli::etcd_convert {

Result<std::string> read_small_file(const std::string& path) {
  constexpr size_t kBytesMax = 256 << 10;
  const os::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return fail(ErrorKind::io, "cannot open the file: " + os::errno_words(errno));
  std::string content(kBytesMax + 1, '\0');
  for (size_t size = 0; size <= kBytesMax;) {
    const ssize_t count = ::read(file.get(), content.data() + size, content.size() - size);
    if (count < 0) return fail(ErrorKind::io, "cannot read the file: " + os::errno_words(errno));
    if (count == 0) return content.substr(0, size);
    size += static_cast<size_t>(count);
  }
  return fail(ErrorKind::limit, "the file is larger than 256 KiB");
}

}  // namespace conclave::cli::etcd_convert
