// The layout around every view: the cluster's name, the navigation bar and the verdict banner.
import { signal } from '@preact/signals';
import type { ComponentType } from 'preact';
import { useEffect } from 'preact/hooks';
import { ErrorLine } from './common/pieces.js';
import { standing } from './common/state.js';
import { refusal } from './orders/give.js';
import { Overview } from './overview/overview.js';
import { Discovery } from './panels/discovery.js';
import { Keys } from './panels/keys/panel.js';
import { Locks } from './panels/locks.js';
import { Logs } from './panels/logs/logs.js';
import { Units } from './panels/units/units.js';
import { Verdict } from './verdict/verdict.js';

type View = {
  readonly hash: string;
  readonly title: string;
  readonly Content: ComponentType;
};

const overview: View = { hash: '', title: 'Overview', Content: Overview };

/** The views in navigation order. The URL fragment selects the view with that `hash`. */
const views: readonly View[] = [
  overview,
  { hash: 'keys', title: 'Keys', Content: Keys },
  { hash: 'logs', title: 'Logs', Content: Logs },
  { hash: 'units', title: 'Units', Content: Units },
  { hash: 'locks', title: 'Locks', Content: Locks },
  { hash: 'discovery', title: 'Discovery', Content: Discovery },
  { hash: 'cloud-config', title: 'Cloud-config', Content: CloudConfig },
];

const currentView = signal(findView(location.hash));

export function Frame() {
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
      </header>
      <Verdict />
      {currentView.value !== overview && <ErrorLine error={refusal.value} />}
      <main aria-label={title}>
        <Content />
      </main>
    </>
  );
}

function Brand() {
  return (
    <p class="brand">
      <b>Corral</b> {standing.value?.status.name}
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
