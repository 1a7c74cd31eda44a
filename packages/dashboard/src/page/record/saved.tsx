// Shows the user's recorded actions as CLI commands, and as a test that replays them.
import { useSignal } from '@preact/signals';
import { commandOf } from '../orders/command.js';
import { Button, Copy } from '../common/pieces.js';
import { standing } from '../common/state.js';
import { clockTime } from '../words/time.js';
import { momentOf, steps } from '../orders/steps.js';
import { testFileName, testFileOf } from './test-file.js';

export function Saved() {
  const showTest = useSignal(false);
  const status = standing.value?.status;
  if (status === undefined || steps.value.length === 0) return null;
  const commands = steps.value.map(({ order: action }) => commandOf(action, status.name));
  return (
    <section class="card saved" aria-label="Recorded actions">
      <div class="title">
        <h2>Recorded actions</h2>
        <Copy text={`${commands.join('\n')}\n`}>Copy commands</Copy>
        <Button look="main" onPress={() => (showTest.value = true)}>
          Save as a test
        </Button>
        <Button
          look="quiet"
          onPress={() => {
            steps.value = [];
            showTest.value = false;
          }}
        >
          Clear
        </Button>
      </div>
      <ol class="steps">
        {steps.value.map(({ at: timestamp }, index) => (
          <li key={index}>
            <time>{clockTime(timestamp)}</time> <code>{commands[index]}</code>
          </li>
        ))}
      </ol>
      {showTest.value && <TestFile text={testFileOf(status, steps.value, momentOf(status))} />}
    </section>
  );
}

function TestFile({ text }: { readonly text: string }) {
  return (
    <div class="test-file">
      <div class="title">
        <h3>{testFileName}</h3>
        <Copy text={text} />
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
