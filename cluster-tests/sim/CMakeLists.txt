# SPDX-License-Identifier: Apache-2.0
tidemark_component(NAME sim DEPS base io proto wal raft tsdb rpc locks sql node testkit)

# These limits only end a test that hangs. Beside the other tests of its tier, a simulation can
# take five times its processor time.
set(long_seconds 1800)
math(EXPR long_timeout "${long_seconds} * ${TIDEMARK_TIMEOUT_FACTOR}")
# The sanitizers run no rest tier, so their quick tier has the longer tests too.
set(unless_sanitized slow)
if(TIDEMARK_SANITIZE)
    set(unless_sanitized "")
endif()

function(set_long label)
    list(TRANSFORM ARGN PREPEND unit.sim.)
    set_property(TEST ${ARGN} APPEND PROPERTY LABELS ${label})
    set_property(TEST ${ARGN} PROPERTY TIMEOUT ${long_timeout})
endfunction()
set_long(slow world safety_rules replacement damage damage_grid damage_crashes part_damage
    sickness disaster operator)
set_long("${unless_sanitized}" aging bank constraints damage_checkpoints damage_dense damage_files
    divergence known_starts ledger locking lost_tail safety_state snapshot timers transfers upgrade)

function(add_simulation name)
    tidemark_add_ctest(sim.${name} sim ${long_seconds} simulator ${ARGN})
    set_property(TEST sim.${name} APPEND PROPERTY LABELS ${unless_sanitized})
endfunction()

add_executable(simulator main_sim.c)
tidemark_own_code(simulator)
target_link_libraries(simulator PRIVATE tidemark_sim)
# Two shares, so that two cores are used.
foreach(share 0 1)
    add_simulation(cluster.share-${share} --share ${share}/2)
    set_property(TEST sim.cluster.share-${share} PROPERTY COST 1000)
endforeach()
# One seed for each mix of programs.
tidemark_add_ctest(sim.cluster.short sim ${long_seconds} simulator --seeds 5)
# One node, which goes in and out of Raft.
add_simulation(alone --nodes 1 --share 0/4)
# SQL on tables with constraints. scripts/nightly plays more seeds.
add_simulation(tables --tables --share 0/5)
# Materialized views; the same.
add_simulation(rollups --rollups --share 0/40)
# Clocks that leap by years; the same.
add_simulation(clocks --clocks --seeds 6)
add_simulation(clocks.alone --clocks --nodes 1 --seeds 6)
# Long and narrow links; the same.
add_simulation(slow-links --slow-links --seeds 5)
# Sick nodes; the same.
add_simulation(sick --sick --seeds 28)
add_simulation(sick.alone --sick --nodes 1 --seeds 7)
# Recoveries from a lost majority; the same.
add_simulation(recovery --recovery --seeds 20)
# An operator's mistakes; the same.
add_simulation(operator --operator --seeds 20)
# Cold parts; the same.
add_simulation(tier --tier --seeds 12)
# Series that retire at every chance; the same.
add_simulation(ended --ended --seeds 4)
add_simulation(ended.rollups --ended --rollups --seeds 2)
add_simulation(ended.tier --ended --tier --seeds 2)
# Read replicas, also with cold parts; the same.
add_simulation(replicas --replicas 2 --seeds 9)
add_simulation(replicas.tier --replicas 1 --tier --seeds 3)
# A voter in repair asks a replica for a checkpoint that no voter has yet.
add_simulation(replicas.ahead --replicas 2 --first 416341508 --seeds 1)
# For erasure.py. It is here because it needs the formats of both the logs and the parts.
tidemark_program(NAME tidemark-decode SOURCES main_decode.c DEPS tsdb wal proto io base)
