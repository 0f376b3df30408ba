conclave_module(measure/bench DEPS settings client/blocking/tls security/tls os base LIBS fmt::fmt)

# The load generator alone, for measuring other servers of the same protocol without a Conclave build.
add_executable(conclave_bench standalone/main.cc)
target_link_libraries(conclave_bench PRIVATE conclave_measure_bench)
