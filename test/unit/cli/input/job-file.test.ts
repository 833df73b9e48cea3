/** `echomq add --file` with CSV and JSON arrays. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { suiteFolder } from "../../../support/temp-folder.ts";
import { setupStore } from "../store.ts";

const folder = suiteFolder();

async function run(args: string[], input: (string | Uint8Array)[] = []) {
  const store = setupStore();
  const { code, err } = await store.run(["add", "mail", "n", "--file", ...args], { input });
  return { code, err, data: (await store.queue.getJobs("pending")).map((job) => job.data).toReversed() };
}

function add(name: string, content: string | Uint8Array, ...flags: string[]) {
  writeFileSync(join(folder, name), content);
  return run([join(folder, name), ...flags]);
}

const byteByByte = (text: string) => [...Buffer.from(text)].map((byte) => Uint8Array.of(byte));

describe("a CSV file", () => {
  const CSV = "name,zip\nZoë,01234\nAda,\n";
  const DATA = [
    { name: "Zoë", zip: "01234" },
    { name: "Ada", zip: "" },
  ];

  it.each([
    ["commas", CSV],
    ["semicolons", CSV.replaceAll(",", ";")],
    ["tabs", CSV.replaceAll(",", "\t")],
    ["pipes", CSV.replaceAll(",", "|")],
    ["a sep= line", `sep=;\r\n${CSV.replaceAll(",", ";")}`],
    ["PowerShell's type line", `#TYPE System.Management.Automation.PSCustomObject\r\n${CSV}`],
    ["CR line endings", CSV.replaceAll("\n", "\r")],
    ["a byte order mark and quotes", '\uFEFF"name","zip"\r\n"Zoë","01234"\r\n"Ada",""'],
    ["UTF-16", Buffer.from(`\uFEFF${CSV.replaceAll(",", "\t")}`, "utf16le")],
    ["spaces around values", CSV.replaceAll(",", " , ")],
    ["empty rows and columns", ",,\nname,zip,\n\nZoë,01234,\n,,\nAda,,\n"],
  ])("with %s becomes one job per row", async (_, content) => {
    expect(await add("list.CSV", content)).toEqual({ code: 0, err: "", data: DATA });
  });

  it.each([
    ["windows-1252", Buffer.from(CSV, "latin1")],
    ["starts at row 2", `Customers,\n${CSV}`],
    ["starts at row 3", `Customers\n\n${CSV}`],
    ["row 4 counts the rows above it", `${CSV}(2 rows)\n`],
    ["repeat the column names", CSV.replace("Ada", "name,zip\nAda")],
  ])("is read with the one warning %j", async (warning, content) => {
    const { err, data } = await add("list.csv", content);
    expect(data).toEqual(DATA);
    expect(err.trim().split("\n")).toEqual([expect.stringContaining(warning)]);
  });

  it.each([
    ["row 4 looks like a total", "item,n\nnut,1\nbolt,2\nTotal,3\n,\nGrand total:,3\n", 4],
    ["row 2 looks like a row of units", "item,weight\n,kg\nnut,1.5\n", 2],
    ["row 2 looks like a divider", "| a | b |\n|---|---|\n| 1 | 2 |\n", 2],
    ["row 3 has only 2 of 3 values", "item,size,n\nnut,M4,1\nbolt,M\npin,M", 3],
    ["read as one column", "note\nyes\nno, thanks\nmaybe\n", 3],
    ["row 2 has a separator", 'email\nada@example.com, Ada, "{""new"": true}\n', 1],
    ["row 3 looks like a count of rows", "phrase\nSave\n(1 row)\nCancel\n", 3],
    ["row 1 looks like a title", "Customer report\nemail\nada@example.com\n", 2],
    ["row 1 looks like a title", "Customers\n\nname\nAda\n", 2, "--format", "tsv"],
    ["To skip it, pass --from-line", "E-mail\nada@example.com\n", 2, "--columns", "to"],
    ["To skip it, pass --from-line", "# Exported today\nAda\n", 2, "--columns", "to"],
    ["row 2 looks like a comment", "name\n# Exported today\nAda\n", 2],
    ["starts like a web page", "<html>\n<head>\n<body>\n", 3, "--columns", "tag"],
    ["starts like a web page", "<html><h1>Forbidden</h1></html>\n", 1, "--columns", "to"],
    ["starts like a web page", "<html><b>Export</b></html>\nname\nAda\n", 1, "--header-line", "2"],
  ])("keeps every row, with the one warning %j", async (warning, content, count, ...flags) => {
    const { err, data } = await add("list.csv", content, ...flags);
    expect(data).toHaveLength(count);
    expect(err.trim().split("\n")).toEqual([expect.stringContaining(warning)]);
  });

  it.each([
    ["<name>,<text>\nhello,<b>Hi</b>\n", 1],
    ["<b>Hi</b>\n<b>Bye</b>\n", 2, "--columns", "text"],
    ["<title>,<url>\n<title>Home</title>,/home\n", 1],
    ["<text>\n<b>Hi</b>\n", 1],
    ["<table>,<text>\norders,<b>Hi</b>\n", 1],
    ["<table>\n<b>Hi</b>\n", 1, "--header-line", "1"],
    ['"<html>"\n</html>\n', 2, "--columns", "tag"],
    ["colour\n#ff0000\n#00ff00\n", 2],
    ["email\n\nada@example.com\nbob@example.com\n", 2],
    ["email\nNULL\nada@example.com\n", 2],
    ["name\nAda\n\nBob\nCy\n", 3],
    ["to\nada@example.com\n", 1, "--columns", "to", "--from-line", "2"],
    ["Customers\n\nAda\nBob\n", 2, "--columns", "to", "--from-line", "3"],
  ])("finds nothing but values in %j", async (content, count, ...flags) => {
    const { err, data } = await add("list.csv", content, ...flags);
    expect({ err, count: data.length }).toEqual({ err: "", count });
  });

  it.each([
    ["psql's table", " name \n------\n Ada\n Bob\n(2 rows)\n\n"],
    ["SQL*Plus's pages", "\nname\n----\nAda\n\nname\n----\nBob\n\n2 rows selected.\n"],
    ["a resumed file", "name\nAda\nBob\n(2 rows)\n", "--from-line", "3"],
    ["a file without a header", "Ada\nBob\n\n(2 row(s) affected)\n", "--columns", "name"],
  ])("skips the count below %s", async (_, content, ...flags) => {
    const { err, data } = await add("list.csv", content, ...flags);
    expect({ err, last: data.at(-1) }).toEqual({ err: expect.stringContaining("counts the"), last: { name: "Bob" } });
  });

  it("keeps a value of a pipe that looks like a count, if a bad row follows it", async () => {
    const { data } = await run(["-", "--format", "csv"], ['phrase\nSave\n(1 row)\n"x']);
    expect(data).toEqual([{ phrase: "Save" }, { phrase: "(1 row)" }]);
  });

  it("does not take a missing number for a unit", async () => {
    const { err, data } = await add("list.csv", "item,weight\nbolt,N/A\nnut,1.5\n");
    expect([err, data.length]).toEqual(["", 2]);
  });

  it.each<[string | Uint8Array, unknown[], ...string[]]>([
    ['"email"\r\n"a@b.example"\r\n', [{ email: "a@b.example" }]],
    ["name\nLovelace, Ada\n", [{ name: "Lovelace, Ada" }]],
    ["price, net;n\n1,5;2\n", [{ "price, net": "1,5", n: "2" }]],
    ['a,b\n5" disk," x\r\n""y"""\n', [{ a: '5" disk', b: ' x\r\n"y"' }]],
    [
      "a\tb\tc\n\t\tz\nx\ty",
      [
        { a: "", b: "", c: "z" },
        { a: "x", b: "y", c: "" },
      ],
    ],
    [",__proto__\n0,x\n", [JSON.parse('{"column1":"0","__proto__":"x"}')]],
    [Buffer.from("a\n5 \x80\n", "latin1"), [{ a: "5 €" }]],
    [Buffer.from("a\n\xc8\xe2\xe0\xed\n", "latin1"), [{ a: "Иван" }], "--encoding", "windows-1251"],
    ["1,2\n", [{ a: "1", b: "2" }], "--columns", "a,b"],
    ["id,2024\n1,2\n", [{ id: "1", 2024: "2" }], "--header-line", "1"],
    ["Customers\na,b\n1,2\n", [{ a: "1", b: "2" }], "--header-line", "2"],
    ["name\nA, B\nC, D\n", [{ name: "A, B" }, { name: "C, D" }], "--header-line", "1"],
    ["Customers\n\n,name\nx,Ada\n", [{ column1: "x", name: "Ada" }]],
    ["a:b\n1:2\n", [{ a: "1", b: "2" }], "--delimiter", ":"],
    ['a,b\n"1\n1",1\n1,2,3\n3,4\n', [{ a: "3", b: "4" }], "--from-line", "4"],
    ['{"a":1}\n{"a":2}\n', [{ a: 1 }, { a: 2 }]],
    ["1\n2\n", [1, 2]],
    ['"a"\n"b"\n', ["a", "b"], "--format", "jsonl"],
  ])("reads %j", async (content, data, ...flags) => {
    expect(await add("list.csv", content, ...flags)).toMatchObject({ code: 0, data });
  });

  it.each([
    ["row 3 has 3 values", "a,b\n1,2\n1,2,3\n"],
    ["row 3 has one value", "a,b\n1,2\nEnd of report\n"],
    ["row 3 has a quote that is never closed", 'a,b\n1,2\n1,"2\n'],
    ["row 2 has a stray quote", 'a,b\n1,"2\n3,"4"\n'],
    ["two columns named", "a,a\n1,2\n"],
    ["--columns", "ada@example.com,Ada\nbob@example.com,Bob\n"],
    ["--header-line", "Customers\na,b\n1,2\n3,4\n"],
    ["--header-line 3", "Customers\nMarch\na;b\n1;2\n3;4\n"],
    ["Markdown code fence", "```csv\na,b\n1,2\n```\n"],
    ["Markdown code fence", "```\nname\nAda\n```\n"],
    ["--encoding", Buffer.from("a\n\xc8\xe2\xe0\xed\n", "latin1")],
    ["web page or XML", "<html>\r\n<head><title>403 Forbidden</title></head>\r\n</html>\r\n"],
    ["web page or XML", "<br />\n<b>Fatal error</b>: out of memory\n"],
    ["web page or XML", "<Error><Code>AccessDenied</Code></Error>"],
    ["web page or XML", '<?xml version="1.0"?>\n<row id="1"/>\n'],
    ["16384 columns", `a,b\n${",".repeat(20_000)}\n`],
    ["save the sheet as CSV", Buffer.from("504b03040000", "hex")],
  ])("adds nothing and reports %j", async (cause, content) => {
    expect(await add("list.csv", content)).toMatchObject({ data: [], err: expect.stringContaining(cause) });
  });

  it.each([
    [
      "title\nWelcome\nPricing\n\nHome | Acme\nAbout | Acme\n",
      5,
      ["Welcome", "Pricing", "Home | Acme", "About | Acme"],
    ],
    ['tags\r\nred\r\n""\r\nred;blue\r\nblue\r\n', 4, ["red", "red;blue", "blue"]],
    ["tags\n\nred;blue\ngreen\n", 3, ["red;blue", "green"]],
    ["title\n\nHome | Acme\nAbout | Acme\n", 3, ["Home | Acme", "About | Acme"]],
  ])(
    "refuses %j, whose empty cell could also end a title, until it gets --header-line",
    async (content, row, values) => {
      const advice = `--header-line ${row} if the column names are there, or --header-line 1 if the file has one column`;
      expect(await add("list.csv", content)).toMatchObject({ data: [], err: expect.stringContaining(advice) });
      const { data } = await add("list.csv", content, "--header-line", "1");
      expect(data.flatMap((job) => Object.values(job as Record<string, string>))).toEqual(values);
    },
  );

  it.each([
    ["Report\n\na;b\n1;2\n"],
    ["Report;\nMarch;\n;\na;b\n1;2\n"],
    ["Report\nMarch\n\na,b\n1,2\n"],
    ['Report\nMarch\n\n"a";"b"\n"1";"2"\n'],
    ["# Made by us\n# in March\n\na|b\n1|2\n"],
    ["Report\nMarch\n\na;b\n1;2\n", "--delimiter", ";"],
    ["Report\nMarch\n\na;b\n1;2\n", "--header-line", "4"],
  ])("still skips the title of %j", async (content, ...flags) => {
    expect((await add("list.csv", content, ...flags)).data).toEqual([{ a: "1", b: "2" }]);
  });

  it.each([
    ["UUIDs", "fb6f1c52-7a1e-4c0b-9d55-1f2e3a4b5c6d\n9c1d7e80-2b3f-4a6d-8e41-7a6b5c4d3e2f"],
    ["customer IDs", "cus_N4f8Kq21\ncus_P7x2Lm90"],
    ["customer IDs of letters", "cus_NffrFeufnv\ncus_P7x2Lm90ab"],
    ["object IDs", "a07f1f77bcf86cd799439011\n507f191e810c19729de860ea"],
    ["random letters", "xKqPmZrTwYbN\nV1StGXR8_Z5j"],
    ["order numbers", "ORD-9\nORD-10"],
    ["SKUs", "sku-a12-xl\nsku-b7-s"],
    ["short codes", "A100\nB200"],
    ["codes of different lengths", "AB-1234\nXYZ-98765"],
    ["IDs of different lengths", "U024BE7LH\nU0G9QF9C6AB"],
    ["prefixed IDs of different lengths", "cus_N4fKq\ncus_Px2Lm9zab"],
    ["domains", "example.com\nexample.org"],
    ["paths", "/uploads/a.png\n/uploads/beach.png"],
    ["names with IDs", "Ada,cus_N4f8Kq21\nGrace,cus_P7x2Lm90"],
    ["names with one plan", "Ada,pro\nGrace,pro"],
  ])("warns once that the first of a list of %s is read as the header", async (_, rows) => {
    const list = `${rows}\n${rows.split("\n")[1]}\n`;
    const { code, err, data } = await add("list.csv", list);
    expect([code, data.length, err.match(/row 1 is read as the header.*--columns/g)?.length]).toEqual([0, 2, 1]);
    expect((await add("list.csv", list, "--header-line", "1")).err).not.toContain("header");
  });

  it.each([
    "customer_id\ncus_N4f8Kq2",
    "user_id\nuser_1234",
    "order_id\norder_12",
    "sales_2024,price/unit\n1000000.00,1234567.89",
    "address1,sha256\nMainRoad,ab12cd",
    "customerBillingAddressId\n507f191e810c19729de860ea",
    "Größe,Address 2\nklein,Flat 12 B",
    "name,,zip\nAda,,1",
  ])("takes the header of %j without a warning", async (content) => {
    expect(await add("list.csv", content)).toMatchObject({ code: 0, err: expect.not.stringContaining("header") });
  });

  it("says that a list of one ID is read as the header", async () => {
    expect((await add("list.csv", "cus_N4f8Kq21\n")).err).toMatch(/row 1 is read as the header.*--columns/);
  });

  it("keeps the rows of a pipe before a bad one, however it is chunked", async () => {
    const ran = await run(["-", "--format", "csv"], byteByByte(`${CSV}"x`));
    expect(ran).toEqual({ code: 2, data: DATA, err: expect.stringContaining("row 4") });
  });
});

describe("a JSON array", () => {
  it("becomes one job per item, however it is indented and chunked", { tags: "slow" }, async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(fc.jsonValue({ maxDepth: 2 }), { maxLength: 5 }), fc.nat(2), async (items, indent) => {
        const text = JSON.stringify(['],\\"', ...items], undefined, indent);
        expect((await run(["-", "--format", "json"], byteByByte(text))).data).toEqual(JSON.parse(text));
      }),
      { numRuns: 25 },
    );
  });

  it("resumes at an item", async () => {
    expect((await add("list.json", "\uFEFF[bad, 2, 3]", "--format", "json", "--from-line", "2")).data).toEqual([2, 3]);
  });

  it.each([
    ["item 2 is not valid JSON", "[1,,2]"],
    ["item 2 has a number", "[1,12345678901234567891]"],
    ["does not end", '[{"a":1},{"a":'],
    ["continues after the array", "[1]\n[2]"],
    ["an object, not an array", '{"jobs":[1]}'],
    ["is empty", "[ ]"],
  ])("adds nothing and reports %j", async (cause, content) => {
    const ran = await add("list.json", content, "--format", "json");
    expect(ran).toMatchObject({ data: [], err: expect.stringContaining(cause) });
  });

  it("stays one job without --format", async () => {
    expect(await add("list.json", "[1,2]")).toMatchObject({
      data: [[1, 2]],
      err: expect.stringContaining("--format json"),
    });
  });
});

it("does not parse the JSON lines that --from-line skips", async () => {
  expect((await run(["-", "--from-line", "3"], ["title\n", Uint8Array.of(0xff, 0x0a), "1\n"])).data).toEqual([1]);
});

it("warns of a quoted CSV column that is read as JSON Lines", async () => {
  expect((await run(["-"], ['"email"\n"a@b.example"\n'])).err).toContain("--format csv");
});

describe("several files", () => {
  function addBoth(second: string, ...flags: string[]) {
    writeFileSync(join(folder, "second.jsonl"), second);
    return add("first.csv", "name\nAda\n", "--file", join(folder, "second.jsonl"), ...flags);
  }

  it("are added in order, each once and in its own format", async () => {
    const data = [{ name: "Ada" }, { name: "Zoë" }];
    expect(await addBoth('{"name":"Zoë"}', "--file", join(folder, "first.csv"))).toEqual({ code: 0, err: "", data });
  });

  it("add nothing if the last one has a bad line, and the error names it", async () => {
    expect(await addBoth("{}\n{,}")).toMatchObject({ err: expect.stringContaining("second.jsonl: line 2"), data: [] });
  });

  it("cannot share a --from-line", async () => {
    expect(await addBoth("{}", "--from-line", "2")).toMatchObject({ code: 2, data: [] });
  });
});
