// Decides whether a container that was healthy before the first fault has become unhealthy for good.
import { ClusterError, escapeControls, systemClock, truncateAtWord } from '@corral/kit';
import { toContainerName } from '../compose/units.js';
import type { HostCluster } from './service-cluster.js';
import { failTo } from './service-recovery.js';

/** The fields of `docker inspect`. */
type ContainerState = {
  readonly Running: boolean;
  readonly Health: {
    readonly Status: 'starting' | 'healthy' | 'unhealthy';
    readonly FailingStreak: number;
    readonly Log: readonly HealthCheck[] | null;
  };
};

type HealthCheck = { readonly End: string; readonly ExitCode: number; readonly Output: string };

const pollIntervalMs = 1_000;
const outputLengthMax = 200;
/** With its default settings, Docker needs up to three minutes to call a container unhealthy. */
const overtimeMsMax = 360_000;

/**
 * Waits until the container is healthy, or describes it. Docker keeps a status until the next health check, which may
 * be minutes away, so only a check that fails after `withinMs` counts.
 */
export async function confirmUnhealthy(
  cluster: HostCluster,
  node: string,
  withinMs: number,
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  const deadline = systemClock.now() + withinMs;
  /** The end of the last check before the deadline. The node has its own clock. */
  let knownEnd: string | undefined;
  for (;;) {
    const { Running: isRunning, Health: health } = await readState(cluster, node);
    // The status stays `healthy` until several checks in a row have failed.
    if (!isRunning || (health.Status === 'healthy' && health.FailingStreak === 0)) return [];
    const { End: end = '', ExitCode: code = 0, Output: output = '' } = health.Log?.at(-1) ?? {};
    if (systemClock.now() >= deadline) {
      // The checks that fail during `start_period` are not part of the streak.
      if (health.FailingStreak === 0 && code === 0) return [];
      knownEnd ??= end;
      const quote = escapeControls(truncateAtWord(output.trim(), outputLengthMax));
      if (health.Status === 'unhealthy' && end !== knownEnd)
        return [
          `${node} was healthy before the first fault, and is unhealthy: its health check exits with ${code}${quote && `: ${quote}`}`,
        ];
    }
    if (systemClock.now() >= deadline + overtimeMsMax)
      throw new ClusterError(
        'E_FAILED',
        `the last health check of ${node} failed, but Docker has not decided its health`,
        {
          remedies: ['use a shorter "interval" or "start_period" in its "healthcheck"'],
        },
      );
    await systemClock.sleep(pollIntervalMs, { signal });
  }
}

async function readState(cluster: HostCluster, node: string): Promise<ContainerState> {
  const command = [
    'docker',
    'container',
    'inspect',
    '--format={{json .State}}',
    toContainerName(node),
  ];
  const fail = failTo(`read the health of ${node}`);
  const { code, stdout, stderr } = await cluster.exec(node, command).catch(fail);
  return code === 0 ? (JSON.parse(stdout) as ContainerState) : fail(stderr.trim());
}
