// Collects the exits of the service's units that no fault caused, and describes them for the report.
import { errorMessage } from '@corral/kit';
import type { Period } from '../engine/runner.js';
import { toLimit } from '../report/facts.js';
import type { Gap } from '../report/facts.js';
import type { FaultableService, UnitExit } from './checked-service.js';

type ExitSource = Pick<FaultableService, 'readExits' | 'listJobs'>;

export class UnexpectedExits {
  readonly #source: ExitSource;
  #exits: UnitExit[] = [];
  /** The error of each node whose last read has failed. */
  readonly #errors = new Map<string, string>();

  constructor(source: ExitSource) {
    this.#source = source;
  }

  get gaps(): readonly Gap[] {
    return [...this.#errors].map(([node, error]) =>
      toLimit(`exits of the service on ${node}`, error),
    );
  }

  /** The exits that have been read so far, oldest first. */
  get all(): readonly UnitExit[] {
    return this.#exits;
  }

  /** Returns all exits on the node so far, oldest first. */
  async update(node: string): Promise<readonly UnitExit[]> {
    try {
      const exits = await this.#source.readExits(node);
      const jobs = exits.length === 0 ? [] : await this.#source.listJobs();
      this.#exits = [...this.#exits, ...exits].filter((exit) => !jobs.includes(exit.node));
      this.#exits.sort((a, b) => a.at - b.at);
      this.#errors.delete(node);
    } catch (error) {
      this.#errors.set(node, errorMessage(error));
    }
    return this.#exits.filter((exit) => exit.node === node);
  }

  /** Returns texts such as "db.service exited on w1 in round 2 (code=exited, status=1/FAILURE), 3 times". */
  describe(rounds: readonly Period[]): string[] {
    const counts = new Map<string, number>();
    for (const { unit, node, at, status } of this.#exits) {
      const text = `${unit} exited on ${node} ${describeTime(at, rounds)} (${status})`;
      counts.set(text, (counts.get(text) ?? 0) + 1);
    }
    return [...counts].map(([text, count]) => (count === 1 ? text : `${text}, ${count} times`));
  }
}

/** Returns a text such as "in round 2". */
export function describeTime(at: number, rounds: readonly Period[]): string {
  const index = rounds.findLastIndex(({ from }) => from <= at);
  const round = rounds[index];
  if (round === undefined) return 'before the first round';
  return `${at <= round.to ? 'in' : 'after'} round ${index + 1}`;
}
