# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME sim DEPS base io proto wal raft tsdb rpc locks sql node testkit)
foreach(name world safety_rules replacement damage damage_grid damage_crashes part_damage
        sickness disaster operator)
    set_property(TEST unit.sim.${name} APPEND PROPERTY LABELS slow)
endforeach()
add_executable(simulator main_sim.c)
tidemark_own_code(simulator)
target_link_libraries(simulator PRIVATE tidemark_sim)
# Two shares, so that two cores are used.
foreach(share 0 1)
    tidemark_add_ctest(sim.cluster.share-${share} sim 600 simulator --share ${share}/2)
    set_property(TEST sim.cluster.share-${share} PROPERTY COST 1000)
endforeach()
# The sanitizers run no rest tier, so they keep both shares in the quick tier.
if(NOT TIDEMARK_SANITIZE)
    set_property(TEST sim.cluster.share-1 APPEND PROPERTY LABELS slow)
endif()
# One node, which goes in and out of Raft.
tidemark_add_ctest(sim.alone sim 600 simulator --nodes 1 --share 0/4)
# SQL on tables with constraints. scripts/nightly plays more seeds.
tidemark_add_ctest(sim.tables sim 600 simulator --tables --share 0/5)
# Materialized views; the same.
tidemark_add_ctest(sim.rollups sim 600 simulator --rollups --share 0/40)
# Clocks that leap by years; the same.
tidemark_add_ctest(sim.clocks sim 600 simulator --clocks --seeds 6)
tidemark_add_ctest(sim.clocks.alone sim 600 simulator --clocks --nodes 1 --seeds 6)
# Long and narrow links; the same.
tidemark_add_ctest(sim.slow-links sim 600 simulator --slow-links --seeds 5)
# Sick nodes; the same.
tidemark_add_ctest(sim.sick sim 600 simulator --sick --seeds 28)
tidemark_add_ctest(sim.sick.alone sim 600 simulator --sick --nodes 1 --seeds 7)
# Recoveries from a lost majority; the same.
tidemark_add_ctest(sim.recovery sim 600 simulator --recovery --seeds 20)
# An operator's mistakes; the same.
tidemark_add_ctest(sim.operator sim 600 simulator --operator --seeds 20)
# Cold parts; the same.
tidemark_add_ctest(sim.tier sim 600 simulator --tier --seeds 12)
# Series that retire at every chance; the same.
tidemark_add_ctest(sim.ended sim 600 simulator --ended --seeds 4)
tidemark_add_ctest(sim.ended.rollups sim 600 simulator --ended --rollups --seeds 2)
tidemark_add_ctest(sim.ended.tier sim 600 simulator --ended --tier --seeds 2)
# Read replicas, also with cold parts; the same.
tidemark_add_ctest(sim.replicas sim 600 simulator --replicas 2 --seeds 9)
tidemark_add_ctest(sim.replicas.tier sim 600 simulator --replicas 1 --tier --seeds 3)
# A voter in repair asks a replica for a checkpoint that no voter has yet.
tidemark_add_ctest(sim.replicas.ahead sim 600 simulator --replicas 2 --first 416341508 --seeds 1)
# For erasure.py. It is here because it needs the formats of both the logs and the parts.
tidemark_program(NAME tidemark-decode SOURCES main_decode.c DEPS tsdb wal proto io base)
# With sanitizers these need minutes of processor time, so they get the limit of the simulator runs.
math(EXPR long_timeout "600 * ${TIDEMARK_TIMEOUT_FACTOR}")
set_tests_properties(unit.sim.ledger unit.sim.lost_tail PROPERTIES TIMEOUT ${long_timeout})
