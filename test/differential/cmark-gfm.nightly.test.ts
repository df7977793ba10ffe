import { execFileSync, spawnSync } from 'node:child_process';
import test from 'ava';
import { Chalk } from 'chalk';
import { MarkdownPrinter } from '../../src/output/tables/markdown.ts';
import { createTheme } from '../../src/output/theme.ts';
import { pythonWith } from '../helpers/tool-cache.ts';

const theme = createTheme(new Chalk({ level: 0 }));
const printer = new MarkdownPrinter(null, theme);
const cell = (text: string) => ({ text, style: theme.name });
const hasPython = spawnSync('python3', ['-c', 'import ensurepip']).status === 0;

const texts = [
  ...['a@b.com', 'User:kafka/host.example.com@EXAMPLE.COM', 'mailto:a@b.com', 'xmpp:a@b.com/c', 'a@@b.com', 'a@b@c.com', '@team'],
  ...['www.example.com', 'https://example.com', '[a](b)', '![a](b)', '<img src=x>', '<a@b.com>', '<!-- a -->', '&amp;'],
  ...['*a* _b_ ~c~ `d`', 'a|b', 'a\\|b', '# a', '1. a', '- a', '> a'],
];

/** The HTML of GitHub's own parser, without the comments that a browser doesn't show. */
function render(markdown: string): string {
  const script = 'import cmarkgfm, sys; print(cmarkgfm.github_flavored_markdown_to_html(sys.stdin.read()))';
  const html = execFileSync(pythonWith('cmarkgfm', 'cmarkgfm==2025.10.22'), ['-c', script], { input: markdown, encoding: 'utf8' });
  return html.replace(/<!--.*?-->/g, '');
}

(hasPython ? test : test.skip)('cmark-gfm shows any text as that text, in paragraphs, items and cells (needs Python)', (t) => {
  const escaped = texts.map((text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'));
  const html = render(
    texts.map((text) => printer.text(cell(text))).join('') +
      texts.map((text) => printer.item(cell('•'), [cell(text)], 0)).join('') +
      printer.print({ title: 'Names', columns: [{ heading: 'name' }], rows: texts.map((text) => [cell(text)]) }),
  );
  const contents = (pattern: RegExp) => Array.from(html.matchAll(pattern), ([, content]) => content);
  t.deepEqual(contents(/<p>(.*)<\/p>/g), escaped);
  t.deepEqual(contents(/<li>• (.*)<\/li>/g), escaped);
  t.deepEqual(contents(/<td>(.*)<\/td>/g), escaped);
});
