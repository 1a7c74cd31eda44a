// Sample Kubernetes controllers with the kinds of bugs that Sieve and Acto report. Each has a
// directory with the controller, its test, a `mended.diff` that fixes only that bug, and a symlink
// to the client in examples/operator/node.
import type { Program } from '../programs/programs.js';

export const operators: readonly Program[] = [
  {
    name: 'runners',
    mistake: 'creates a second pod when it does not know of the first',
    exposedBy: ['answer-lost', 'refused', 'restarted'],
  },
  {
    name: 'reloader',
    mistake: 'writes what it has read before, without its resourceVersion',
    exposedBy: ['overtaken', 'throttled'],
  },
  {
    name: 'ports',
    mistake: 'asks its cache which ports it has given away',
    exposedBy: ['stale-cache', 'watch-ended', 'watch-expired', 'throttled', 'restarted'],
  },
  {
    name: 'databases',
    mistake: 'keeps its finalizer when what it wants to delete is gone',
    exposedBy: ['answer-lost', 'refused', 'conflict', 'restarted'],
  },
  {
    name: 'websites',
    mistake: 'leaves a conflict of the status to an event that it filters out',
    exposedBy: ['conflict'],
  },
  {
    name: 'accounts',
    mistake: 'cleans up only after deletions that it has seen',
    exposedBy: ['killed-before', 'killed-after'],
    kill: 'accounts.js',
  },
  {
    name: 'addresses',
    mistake: 'overlooks a deletion that only a new list shows',
    exposedBy: ['watch-expired'],
  },
  {
    name: 'copies',
    mistake: 'watches again after an error, but not after a clean end',
    exposedBy: ['watch-ended', 'watch-expired'],
  },
];
