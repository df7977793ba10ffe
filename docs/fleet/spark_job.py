"""Dissects the captures of many hosts on the machines of a cluster, and writes one table of Parquet files."""

import argparse
import json
import subprocess
from pathlib import Path

from pyspark.sql import SparkSession

DISSECT = ['kafka-dissect', '--events', '--api', 'DescribeConfigs,AlterConfigs,IncrementalAlterConfigs,SaslAuthenticate']


def commands(folder, count):
    """One for each task: it prints what was asked from the start of its first capture until that of the next task's."""
    for host in sorted(folder.iterdir()):
        captures = sorted(host.iterdir())
        for first in range(0, len(captures), count):
            end = first + count
            since = ['--since', start(captures[first])] if first > 0 else []
            until = ['--until', start(captures[end])] if end < len(captures) else []
            # One more on either side: a name is only about when a file begins, and answers may be in the next.
            yield [*DISSECT, *since, *until, *map(str, captures[max(first - 1, 0) : end + 1])]


def start(capture):
    return capture.name.split('.')[0]


def lines(command):
    with subprocess.Popen(command, stdout=subprocess.PIPE, encoding='utf-8') as process:
        yield from process.stdout
    # 1: a capture couldn't be read to its end. The table has a row that says which.
    if process.returncode not in (0, 1):
        raise subprocess.CalledProcessError(process.returncode, command)


if __name__ == '__main__':
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument('folder', type=Path, help='has a folder for each host, with captures named by their start in UTC')
    parser.add_argument('columns', help='names and types, as JSON')
    parser.add_argument('table', help='where the Parquet files go; what is there is replaced')
    parser.add_argument('--captures', type=int, default=100, help='how many a task reads (default: %(default)s)')
    options = parser.parse_args()

    tasks = list(commands(options.folder, options.captures)) or parser.error(f'no captures in {options.folder}')
    # Spark keeps JSON as text.
    columns = ', '.join(f'{name} {kind.replace("JSON", "STRING")}' for name, kind in json.loads(options.columns).items())
    spark = SparkSession.builder.getOrCreate()
    printed = spark.sparkContext.parallelize(tasks, len(tasks)).flatMap(lines)
    spark.read.json(printed, columns, mode='FAILFAST').write.parquet(options.table, mode='overwrite')
