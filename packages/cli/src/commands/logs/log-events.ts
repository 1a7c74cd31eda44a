// Events of a cluster, as lines between those of its logs.
import type { Cluster, ClusterEvent, LogLine } from '@corral/cluster';
import { faultStory, healStory, inOrderOfTime, lastIdOf, titleOf } from '@corral/cluster/words';
import { hasErrorCode, systemClock } from '@corral/kit';

/** Its node is the mark `--`, its text JSON, as lines of our programs are. */
export type EventLine = LogLine & { readonly forPeople: string };

const mark = '--';
const retryMs = 500;

export class LogEvents {
  readonly #cluster: Cluster;
  readonly #left = new AbortController();
  #waiting: ClusterEvent[] = [];
  /** The highest number so far. */
  #last = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Those that are known by now; none of a cluster that is stopped. Throws ClusterError. */
  async past(): Promise<readonly EventLine[]> {
    const { events } = await this.#cluster.events(this.#last);
    this.#last = lastIdOf(events, this.#last);
    return linesOf(events);
  }

  /** From now on `takePending` gives what comes, also when the cluster is stopped and starts again. */
  follow(): void {
    void this.#follow();
  }

  more(): readonly EventLine[] {
    const events = this.#waiting;
    this.#waiting = [];
    return linesOf(events);
  }

  close(): void {
    this.#left.abort();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#left;
    while (!signal.aborted) {
      try {
        for await (const news of this.#cluster.watch({ after: this.#last, signal })) {
          if (news.kind !== 'event') continue;
          this.#waiting.push(news.event);
          this.#last = Math.max(this.#last, news.event.id);
        }
      } catch (error) {
        // Another keeper may come; one of an older version has no news.
        if (!hasErrorCode(error, 'E_KEEPER_GONE')) return;
      }
      await systemClock.sleep(retryMs, { signal }).catch(() => undefined);
    }
  }
}

function linesOf(events: readonly ClusterEvent[]): readonly EventLine[] {
  return inOrderOfTime(events).map(lineOf);
}

function lineOf(event: ClusterEvent): EventLine {
  const time = new Date(event.at).toISOString();
  const msg = describe(event);
  const clock = time.replace(/^.*T|Z$/g, '');
  return {
    node: mark,
    time,
    text: JSON.stringify({ time, level: 'info', msg, event }),
    forPeople: `${mark} ${clock}  ${msg} ${mark}`,
  };
}

/** With the number by which a fault is healed. */
function describe(event: ClusterEvent): string {
  if (event.kind === 'healed') return `fault #${event.fault} healed: ${healStory(event.spec)}`;
  if (event.kind === 'rollout') return `rolling out ${event.text}`;
  if (event.kind !== 'fault' || event.fault === null) return titleOf(event);
  return `fault #${event.fault}: ${faultStory(event.spec)}`;
}
