// Sample Kubernetes controllers, with the kinds of bugs that the testing tools Sieve and Acto
// report. Each has a directory with the controller, its test, a `fix.diff` that fixes only that
// bug, and a symlink to the client in examples/operator/node.
import type { SampleProgram } from '../programs/programs.js';

export const operators: readonly SampleProgram[] = [
  {
    name: 'runners',
    bug: 'creates a second pod when it is unaware of the first',
    exposedBy: ['answer-lost', 'refused', 'restarted'],
  },
  {
    name: 'reloader',
    bug: 'writes back a stale object without its resourceVersion',
    exposedBy: ['overtaken', 'throttled'],
  },
  {
    name: 'ports',
    bug: 'allocates ports based on its cache',
    exposedBy: ['stale-cache', 'watch-ended', 'watch-expired', 'throttled', 'restarted'],
  },
  {
    name: 'databases',
    bug: 'keeps its finalizer when the object to delete is already gone',
    exposedBy: ['answer-lost', 'refused', 'conflict', 'restarted'],
  },
  {
    name: 'websites',
    bug: 'relies on an event that it filters out to retry a status conflict',
    exposedBy: ['conflict'],
  },
  {
    name: 'accounts',
    bug: 'cleans up only after deletions that it has seen',
    exposedBy: ['killed-before', 'killed-after'],
    killPattern: 'accounts.js',
  },
  {
    name: 'addresses',
    bug: 'misses a deletion that only a relist reveals',
    exposedBy: ['watch-expired'],
  },
  {
    name: 'copies',
    bug: 'restarts its watch after an error, but not after a clean close',
    exposedBy: ['watch-ended', 'watch-expired'],
  },
];
