// The banner above every view. It shows the cluster's health, its leader, and a button that heals
// all faults.
import {
  alarmAdvice,
  clearAlarmCommands,
  reportDisks,
  reportProblems,
  summarizeUserUnits,
} from '@corral/cluster/status';
import { computed } from '@preact/signals';
import { performAction } from '../actions/perform-action.js';
import { Button, ErrorMessage } from '../common/components.js';
import { events, connectionError, now, clusterState } from '../common/state.js';
import { buildHeadline } from '../format/condition.js';
import type { Election } from '../format/election.js';
import { formatDuration } from '../format/time.js';

const lastElection = computed(() =>
  events.value.findLast((event): event is Election => event.kind === 'election'),
);

/** Shows the cluster's health even while the tab is in the background. */
export const tabTitle = computed(() => {
  const cluster = clusterState.value;
  if (cluster === null) return 'Corral';
  const title =
    connectionError.value === null ? buildHeadline(cluster, now.value).title : 'Disconnected';
  return `${title} · ${cluster.status.name} · Corral`;
});

export function VerdictBanner() {
  const cluster = clusterState.value;
  if (connectionError.value !== null) return <DisconnectedBanner />;
  if (cluster === null) return null;
  const { status, faults } = cluster;
  const { title, suffix, explanation } = buildHeadline(cluster, now.value);
  return (
    <section class="verdict" data-state={status.state} aria-label="Cluster health">
      <p role="status">
        <StateIcon state={status.state} />
        <strong>{title}</strong>
        {suffix}
        {summarizeUserUnits(status.nodes).map((text) => (
          <span key={text} class="unit-problem">{` · ${text}`}</span>
        ))}
      </p>
      {explanation !== '' && <p class="aside">{explanation}</p>}
      <LeaderInfo />
      {reportDisks(status.nodes).map(({ summary, location, remedy }) => (
        <details key={summary} class="aside alarm">
          <summary>What to do: {summary}</summary>
          <p>{location}</p>
          <pre>{remedy}</pre>
        </details>
      ))}
      {reportProblems(status.nodes).map(({ nodes, service, summary, remedy, isLimit }) => (
        <details key={summary} class="aside alarm">
          <summary>
            {isLimit ? 'Limit' : 'What to do'}: {service} on {nodes.join(' ')}
          </summary>
          <p>{summary}</p>
          {remedy !== undefined && <pre>{remedy}</pre>}
        </details>
      ))}
      {status.alarms !== undefined && (
        <details class="aside alarm">
          <summary>How to clear the alarm</summary>
          <p>{alarmAdvice(status)}</p>
          <pre>{clearAlarmCommands(status).join('\n')}</pre>
        </details>
      )}
      {faults.length > 0 && (
        <Button onPress={() => performAction({ kind: 'heal', target: {} })}>Heal all</Button>
      )}
    </section>
  );
}

/** Replaces the health banner, because the last known health may be stale. */
function DisconnectedBanner() {
  return (
    <section class="verdict" data-state="lost" aria-label="Cluster health">
      <ErrorMessage error={connectionError.value} />
      <p class="aside">
        {clusterState.value !== null && 'Showing the last known state. '}
        Trying to reconnect.
      </p>
    </section>
  );
}

function LeaderInfo() {
  const status = clusterState.value?.status;
  const { leader, nodes } = status ?? { leader: null, nodes: [] };
  if (leader === null) {
    const external = status?.otherMembers?.find(({ raft }) => raft?.role === 'leader');
    const text =
      external === undefined ? 'No leader' : `${external.name}, which is not a node, is the leader`;
    return <p class="leads">{text}</p>;
  }
  const term = nodes.find(({ name }) => name === leader)?.raft?.term;
  const election = lastElection.value;
  // Round down to whole seconds, since `now` changes only once a second.
  const seconds = Math.floor((now.value - (election?.at ?? 0)) / 1_000);
  return (
    <p class="leads">
      <b>{leader}</b>{' '}
      {election?.leader === leader && seconds > 0
        ? `has been the leader for ${formatDuration(seconds * 1_000)}`
        : 'is the leader'}
      {term !== undefined && `, term ${term}`}
    </p>
  );
}

function StateIcon({ state }: { readonly state: string }) {
  return (
    <svg class="sign" viewBox="0 0 20 20" aria-hidden="true">
      {state === 'healthy' && <path d="M4 10.5 8.5 15 16 6" />}
      {state === 'degraded' && <path d="M10 2 19 18H1Z M10 8v4 M10 15v.5" />}
      {state === 'no-quorum' && <path d="M4 4 16 16 M16 4 4 16" />}
      {state === 'stopped' && <path d="M5 5h10v10H5Z" />}
    </svg>
  );
}
