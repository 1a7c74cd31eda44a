// The default view: the cluster diagram, the fault controls, the timeline and the metrics.
import { Metrics } from '../figures/figures.js';
import { ActionPanel } from '../orders/panel.js';
import { Diagram } from '../picture/picture.js';
import { EmptyState } from '../common/pieces.js';
import { RecordedActions } from '../record/saved.js';
import { clusterState } from '../common/state.js';
import { Timeline } from '../timeline/timeline.js';

export function Overview() {
  if (clusterState.value === null) return <EmptyState>Waiting for the cluster status.</EmptyState>;
  return (
    <div class="overview">
      <div class="column">
        <section class="card stage" aria-label="Nodes">
          <Diagram />
        </section>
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
