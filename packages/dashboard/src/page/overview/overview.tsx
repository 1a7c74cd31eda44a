// The default view: the cluster diagram, the fault controls, the timeline and the metrics.
import { Figures } from '../figures/figures.js';
import { OrderPanel } from '../orders/panel.js';
import { Picture } from '../picture/picture.js';
import { Empty } from '../common/pieces.js';
import { Saved } from '../record/saved.js';
import { standing } from '../common/state.js';
import { Timeline } from '../timeline/timeline.js';

export function Overview() {
  if (standing.value === null) return <Empty>Waiting for the cluster status.</Empty>;
  return (
    <div class="overview">
      <div class="column">
        <section class="card stage" aria-label="Nodes">
          <Picture />
        </section>
        <Timeline />
        <Saved />
      </div>
      <div class="column">
        <OrderPanel />
        <Figures />
      </div>
    </div>
  );
}
