# Apache Ratis behind the common front end. ../gateway/java/jvm-common.mk has the JVM's
# variables, and ../common.mk the commands.

PRODUCT := ratis
PORT ?= 8900
RAFT_PORT ?= 8901
LIBRARY_READS := linearizable verify-leader lease local
FOLLOWER_READS := verify-leader lease local

# rules/rules.go has the limits, and replaces {derived} with the flags that follow the profile and the round trip.
rig-rules := ratis
SERVER_FLAGS_OWN = {derived}

# The leader sleeps between appends, and timer slack would lengthen every commit. On shared cores,
# the tuned profile has the parallel collector.
java-flags = -Draftrig.exactTimers $(if $(rig-stock),,-Draftrig.parallelCollector)

include ../gateway/java/jvm-common.mk

.PHONY: findings
findings: server ## reproduce the stale ReadIndex and the dropped listener with only the library
	@javac $(addprefix -J,$(java-quick)) --release 25 -proc:none -Xlint:all -Werror -cp $(SERVER_JAR) -d $(BIN)/ratis-findings$(rig-suffix) findings/*.java
	@for finding in StaleReadIndex DroppedListener; do \
	  $(call quote,$(JAVA)) $(java-quick) -XX:-UsePerfData $(java-unsafe) --enable-native-access=ALL-UNNAMED -Dorg.slf4j.simpleLogger.logFile=$(BIN)/ratis-findings$(rig-suffix)/$$finding.log \
	  -cp $(SERVER_JAR):$(BIN)/ratis-findings$(rig-suffix) $$finding || exit; done

check: server findings ## the server's own tests
	@$(call java-test,raftrig.ratis.SnapshotFilesTest raftrig.ratis.DamagedLogTest)
provision: ## install a JVM on a fleet's hosts
