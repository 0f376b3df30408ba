// A regular file that is mapped into memory for reading. Its bytes keep their address when the object is moved.
#pragma once

#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "os/fd.h"

namespace conclave::os {

class MappedFile {
 public:
  // The errors do not name the file.
  static Result<MappedFile> open(const std::string& path);

  // Maps the file with its present size.
  Result<> map_again();
  // Reads the whole file into the page cache, which is faster than reading its pages in another order.
  void read_ahead() const;

  BytesView bytes() const { return {bytes_.get(), bytes_.get_deleter().size}; }
  int descriptor() const { return file_.get(); }

 private:
  struct Unmap {
    size_t size;
    void operator()(char* bytes) const;
  };

  Fd file_;
  std::unique_ptr<char, Unmap> bytes_{nullptr, Unmap{0}};
};

}  // namespace conclave::os
