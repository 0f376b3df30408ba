#include "os/files/mapped_file.h"

#include <cerrno>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "os/error.h"

namespace conclave::os {

void MappedFile::Unmap::operator()(char* bytes) const {
  ::munmap(bytes, size);
}

Result<MappedFile> MappedFile::open(const std::string& path) {
  MappedFile mapped;
  mapped.file_ = Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!mapped.file_) return fail(ErrorKind::io, errno_words(errno));
  if (auto done = mapped.map_again(); !done) return std::unexpected(done.error());
  return mapped;
}

Result<> MappedFile::map_again() {
  struct stat status{};
  if (::fstat(file_.get(), &status) != 0) return fail(ErrorKind::io, errno_words(errno));
  if (!S_ISREG(status.st_mode)) return fail(ErrorKind::invalid_argument, "it is not a regular file");
  if (status.st_size == 0) return fail(ErrorKind::corrupt, "the file is empty");
  const auto size = static_cast<size_t>(status.st_size);
  void* const bytes = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file_.get(), 0);
  if (bytes == MAP_FAILED) return fail(ErrorKind::io, errno_words(errno));
  bytes_ = {static_cast<char*>(bytes), Unmap{size}};
  return {};
}

// Kernels before 5.14 refuse it, and then read the pages when they are used.
void MappedFile::read_ahead() const {
  ::madvise(bytes_.get(), bytes().size(), MADV_POPULATE_READ);
}

}  // namespace conclave::os
