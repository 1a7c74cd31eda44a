// Shows the user's recorded actions as CLI commands, and as a test that replays them.
import { computed, useSignal } from '@preact/signals';
import { formatCommand } from '../actions/command.js';
import { Button, CopyButton } from '../common/components.js';
import { clusterState, events } from '../common/state.js';
import { formatClockTime } from '../format/time.js';
import { steps } from '../actions/steps.js';
import { addExternalSteps } from './external-steps.js';
import { testFileName, generateTestFile } from './test-file.js';

const allSteps = computed(() => addExternalSteps(steps.value, events.value));

export function RecordedActions() {
  const showTest = useSignal(false);
  const status = clusterState.value?.status;
  if (status === undefined || steps.value.length === 0) return null;
  const commands = allSteps.value.map(({ order: action }) => formatCommand(action, status.name));
  return (
    <section class="card saved" aria-label="Recorded actions">
      <div class="title">
        <h2>Recorded actions</h2>
        <CopyButton text={`${commands.join('\n')}\n`}>Copy commands</CopyButton>
        <Button variant="main" onPress={() => (showTest.value = true)}>
          Save as a test
        </Button>
        <Button
          variant="quiet"
          onPress={() => {
            steps.value = [];
            showTest.value = false;
          }}
        >
          Clear
        </Button>
      </div>
      <ol class="steps">
        {allSteps.value.map(({ at: timestamp }, index) => (
          <li key={index}>
            <time>{formatClockTime(timestamp)}</time> <code>{commands[index]}</code>
          </li>
        ))}
      </ol>
      {showTest.value && <TestFile text={generateTestFile(status, allSteps.value)} />}
    </section>
  );
}

function TestFile({ text }: { readonly text: string }) {
  return (
    <div class="test-file">
      <div class="title">
        <h3>{testFileName}</h3>
        <CopyButton text={text} />
        <a
          download={testFileName}
          href={`data:text/plain;charset=utf-8,${encodeURIComponent(text)}`}
        >
          Download
        </a>
      </div>
      <pre tabindex={0}>{text}</pre>
    </div>
  );
}
