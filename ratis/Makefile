# Apache Ratis behind the common front end. ../gateway/java/jvm-common.mk has the JVM's
# variables, and ../common.mk the commands.

PRODUCT := ratis
PORT ?= 8900
RAFT_PORT ?= 8901
LIBRARY_READS := linearizable verify-leader lease local
FOLLOWER_READS := verify-leader lease local

stock = $(filter stock,$(rig-profile))
distant = $(EMULATION)$(NODE_RTT)
# A leader sends one append per millisecond. From a round trip of 2 ms, the tuned window holds
# a round trip and two syncs of them.
window = $(if $(stock),,$(if $(distant),$(shell \
	rtt=$(rig-rtt-us); [ $$rtt -lt 2000 ] || echo $$((8 + (rtt + 2 * $(rig-sync-us)) / 1000)))))
window-flags = $(foreach n,$(window),--set raft.grpc.server.leader.outstanding.appends.max=$(n))
# Ratis takes no snapshots by default. 400,000 is its threshold once they are enabled.
SERVER_FLAGS_OWN = $(window-flags) $(if $(stock),$(if $(SNAPSHOT_EVERY),,--snapshot-threshold 400000))
WINDOW_WRITES = $(if $(stock),4096,16384)
WINDOW_SETTINGS := raft.server.write.element-limit (--set)

UNSUPPORTED = $(if $(and $(stock),$(distant)),$(if $(ELECTION_TIMEOUT)$(findstring timeout,$(SERVER_FLAGS)),,$(shell [ $(rig-rtt-us) -lt 150000 ] || \
	echo 'the round trip exceeds raft.server.rpc.timeout.min, 150 ms; set ELECTION_TIMEOUT')))

# The leader sleeps between appends, and timer slack would lengthen every commit.
java-flags := -Draftrig.exactTimers

include ../gateway/java/jvm-common.mk

.PHONY: findings
findings: server ## reproduce the stale ReadIndex and the dropped listener with only the library
	@javac $(addprefix -J,$(java-quick)) --release 17 -proc:none -Xlint:all -Werror -cp $(SERVER_JAR) -d $(BIN)/ratis-findings$(rig-suffix) findings/*.java
	@for finding in StaleReadIndex DroppedListener; do \
	  $(call quote,$(JAVA)) $(java-quick) -XX:-UsePerfData -Dorg.slf4j.simpleLogger.logFile=$(BIN)/ratis-findings$(rig-suffix)/$$finding.log \
	  -cp $(SERVER_JAR):$(BIN)/ratis-findings$(rig-suffix) $$finding || exit; done

check: server findings ## the server's own tests
	@javac $(addprefix -J,$(java-quick)) --release 17 -proc:none -Xlint:all -Werror -cp $(SERVER_JAR) -d $(BIN)/ratis-check server/tests/*.java
	@$(call quote,$(JAVA)) $(java-quick) -XX:-UsePerfData -cp $(SERVER_JAR):$(BIN)/ratis-check raftrig.ratis.SnapshotFilesTest
provision: ## install a JVM on a fleet's hosts
