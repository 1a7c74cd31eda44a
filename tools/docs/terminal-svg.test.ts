// Tests that the terminal recording handles redrawn lines, scrolling and colors.
import { expect, it } from 'vitest';
import { Screen, renderSvg } from './terminal-svg.js';

it('renders redrawn and scrolled rows as escaped, colored SVG text', () => {
  const screen = new Screen(2);
  const frames = [
    'first\r\n / step',
    '\r\u001b[K\u001b[32mok\u001b[39m <step> & more',
    '\r\nlast',
  ].map((output, index) => {
    screen.write(output);
    return { atMs: index * 100, rows: screen.rows() };
  });

  const svg = renderSvg(frames, { title: 'a test', columns: 20, height: 2, endMs: 400 });

  expect(svg).toContain('<tspan x="16.0"> / step</tspan>');
  expect(svg).toContain(
    '<tspan x="16.0" class="green">ok</tspan><tspan x="32.8"> &lt;step&gt; &amp; more</tspan>',
  );
  // The third line scrolls the first row off the screen, so the colored row moves up to the top.
  expect(svg).toMatch(/@keyframes k(\d+)\{0%\{opacity:0\}50\.00%\{opacity:1\}\}/);
  expect(svg.match(/class="green">ok</g)).toHaveLength(2);
  expect(svg).not.toContain('\u001b');
});
