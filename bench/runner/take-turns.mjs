/** Measures contenders in turn, so that a change in the machine's speed affects all of them. */

/** Returns each contender's results by round. The order alternates between rounds. */
export async function takeTurns(contenders, measure, rounds) {
  const results = new Map(contenders.map((contender) => [contender, []]));
  for (let round = 0; round < rounds; round++) {
    for (const each of round % 2 === 0 ? contenders : contenders.toReversed())
      results.get(each).push(await measure(each));
  }
  return [...results.values()];
}
