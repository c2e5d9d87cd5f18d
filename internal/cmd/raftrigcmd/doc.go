// Package raftrigcmd is the command line of raftrig, and what the recipes of make call.
//
// A command line has goals, as make's has: a goal is a command, of one product or of the root.
// The [program] takes them through these steps, each of which is a type of its own:
//
//  1. [lineParser] reads the goals and the options from the arguments, or make.go those of a recipe.
//  2. [optionChecker] adds the environment and .env, and validates the options for the goals.
//  3. [conditionResolver] decides which network and disks are to be emulated.
//  4. [precheck] refuses what would fail only after a build or a start.
//  5. [goalRunner] carries out the goals. With conditions, [privateFleet] instead runs the whole
//     command line again, on emulated hosts.
//
// Package rig carries out a product's commands, and [planner] those that make several runs.
// root.go lists the commands of the root.
package raftrigcmd
