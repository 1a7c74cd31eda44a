// The layout around every view: the cluster's name, the navigation bar and the banner with the
// cluster's health verdict.
import { signal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { ErrorMessage } from './common/components.js';
import { clusterState } from './common/state.js';
import { actionError } from './actions/perform-action.js';
import { Overview } from './overview/overview.js';
import { DiscoveryPanel } from './panels/discovery.js';
import { KeysPanel } from './panels/keys/keys-panel.js';
import { LocksPanel } from './panels/locks.js';
import { LogsPanel } from './panels/logs/logs.js';
import { RaftPanel } from './panels/raft.js';
import { UnitsPanel } from './panels/units/units.js';
import { VerdictBanner } from './verdict/verdict.js';

type View = {
  readonly hash: string;
  readonly title: string;
  readonly Content: ComponentType;
};

const overview: View = { hash: '', title: 'Overview', Content: Overview };

/** In navigation order. The URL fragment selects the view with that `hash`. */
const views: readonly View[] = [
  overview,
  { hash: 'keys', title: 'Keys', Content: KeysPanel },
  { hash: 'logs', title: 'Logs', Content: LogsPanel },
  { hash: 'raft', title: 'Raft', Content: RaftPanel },
  { hash: 'units', title: 'Units', Content: UnitsPanel },
  { hash: 'locks', title: 'Locks', Content: LocksPanel },
  { hash: 'discovery', title: 'Discovery', Content: DiscoveryPanel },
  { hash: 'cloud-config', title: 'Cloud-config', Content: CloudConfig },
];

const currentView = signal(findView(location.hash));

export function Layout() {
  useEffect(() => {
    const onHashChange = (): void => {
      currentView.value = findView(location.hash);
    };
    addEventListener('hashchange', onHashChange);
    return () => removeEventListener('hashchange', onHashChange);
  }, []);
  const { Content, title } = currentView.value;
  return (
    <>
      <header>
        <Brand />
        <Navigation />
        <p class="aside time-zone">Times are in UTC</p>
      </header>
      <VerdictBanner />
      {currentView.value !== overview && <ErrorMessage error={actionError.value} />}
      <main aria-label={title}>
        <Content />
      </main>
    </>
  );
}

function Brand() {
  return (
    <p class="brand">
      <b>Corral</b> {clusterState.value?.status.name}
    </p>
  );
}

function Navigation() {
  return (
    <nav aria-label="Views">
      {views.map((view) => (
        <a
          key={view.hash}
          href={`#${view.hash}`}
          aria-current={view === currentView.value ? 'page' : undefined}
        >
          {view.title}
        </a>
      ))}
    </nav>
  );
}

function findView(hash: string): View {
  return views.find((view) => `#${view.hash}` === hash) ?? overview;
}

/** Embeds the cloud-config validator, which is a separate page. */
function CloudConfig() {
  return <iframe class="validator" src="cloud-config/" title="Cloud-config validator" />;
}
