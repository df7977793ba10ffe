import { pathToFileURL } from 'node:url';

// The files that run.js chose share one process, which saves most of the time per mutant. One generated module imports them all, because
// AVA requires all tests to be declared in one turn of the event loop.
const imports = JSON.parse(process.env.MUTATION_TESTS).map((path) => `import ${JSON.stringify(pathToFileURL(path))};`);
await import(`data:text/javascript,${encodeURIComponent(imports.join(''))}`);
