# Programs get the object file itself. From an archive, the linker would prefer the operators of a shared library.
conclave_module(base/allocator DEPS base)
if(NOT CONCLAVE_SANITIZE)
  target_link_libraries(conclave::allocator INTERFACE $<TARGET_OBJECTS:conclave_base_allocator> conclave_base_allocator)
endif()
