// The default view: the cluster diagram, the application, the fault controls, the timeline and the metrics.
import { Metrics } from '../metrics/metrics.js';
import { ActionPanel } from '../actions/action-panel.js';
import { Diagram } from '../diagram/diagram.js';
import { EmptyState } from '../common/components.js';
import { RecordedActions } from '../recorder/recorded-actions.js';
import { clusterState } from '../common/state.js';
import { Timeline } from '../timeline/timeline.js';
import { Application } from './application.js';

export function Overview() {
  if (clusterState.value === null) return <EmptyState>Waiting for the cluster status.</EmptyState>;
  return (
    <div class="overview">
      <div class="column">
        <section class="card stage" aria-label="Nodes">
          <Diagram />
        </section>
        <Application />
        <Timeline />
        <RecordedActions />
      </div>
      <div class="column">
        <ActionPanel />
        <Metrics />
      </div>
    </div>
  );
}
