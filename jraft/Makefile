# SOFAJRaft behind the Java front end. ../gateway/java/jvm-common.mk has the rules.

PRODUCT := jraft
PORT ?= 8800
RAFT_PORT ?= 8801
LIBRARY_READS := linearizable lease local
FOLLOWER_READS := linearizable local
WINDOW_WRITES := 16384
WINDOW_SETTINGS := disruptorBufferSize (--queue, 16384)

include ../gateway/java/jvm-common.mk

check: check-front server ## the server's own tests
	@$(call java-test,raftrig.jraft.LogStoreTest)
null: ## build bin/jraft-null, the common front end without Raft
provision: ## install a JVM on a fleet's hosts
