import { filesByProcess } from './files.ts';

const IS_WEIGHING = 'TEST_SECONDS' in process.env;

const modulesFor = (path: string) => [...(IS_WEIGHING ? [`./file-mark.ts?${path}`] : []), `../../${path}`];

/** Declares a group's tests. */
export async function load(group: string): Promise<void> {
  const files = filesByProcess().get(`test/groups/${group}.group.ts`) ?? [];
  // One generated module imports all the files, because AVA requires all tests to be declared in one turn of the event loop.
  const paths = ['./one-at-a-time.ts', ...files.flatMap(modulesFor)];
  const imports = paths.map((path) => `import ${JSON.stringify(new URL(path, import.meta.url))};`);
  try {
    await import(`data:text/javascript,${encodeURIComponent(imports.join(''))}`);
  } catch (error) {
    // Once tests have started, AVA reports only the exit code.
    console.error('A test file failed to load. Files that share a process need unique titles, and no top-level await.\n', error);
    throw error;
  }
}
