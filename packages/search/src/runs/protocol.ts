// A search and its reports know the protocol of a program by these interfaces.
import type { Failure, ProtocolName, Vocabulary } from '@corral/witness';
import type { Attempt } from './attempt.js';

export interface Protocol {
  readonly name: ProtocolName;
  /** Runs a command that speaks it, without failures. */
  readonly run: `corral run${'' | ` ${string}`}`;
  /** The failures that are worth a run, from runs without any. */
  choose(plain: readonly Attempt[], vocabulary: Vocabulary): Choice;
  /** For a command that passed, and sent nothing that could fail. */
  unasked(plain: readonly Attempt[]): Error;
}

export type Choice = {
  /** The best first. */
  readonly cases: readonly Failure[];
  /** Of requests like those, for time that is left. */
  readonly similar: readonly Failure[];
  /** All orders that another request could change. */
  readonly races: readonly Failure[];
  /** Lines for people, before the search. */
  readonly said?: readonly string[];
  readonly spares?: Spares;
  readonly screen?: Screen;
};

/** Whether a request is the test's own, by what its protocol notes of it. */
export type Spares = (request: object) => boolean;

/** Runs the command, with that failure or without any. */
export type RunWith = (failure?: Failure) => Promise<Attempt>;

/** Finds out whose the request of a failure is. Gives what examines it, and nothing for one of the test. */
export type Screen = (failure: Failure, run: RunWith) => Promise<RunWith | undefined>;
