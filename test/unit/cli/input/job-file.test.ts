/** `echomq add --file` with CSV and JSON arrays. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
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
    ["a count of its rows", `${CSV}(2 rows)\n`],
    ["a divider below the header", CSV.replace("\n", "\n----,--\n")],
    ["the layout of psql", " name | zip\n------+-------\n Zoë  | 01234\n Ada  |\n(2 rows)\n"],
    ["a repeated header", CSV.replace("Ada", "name,zip\nAda")],
    ["the header of a joined file", CSV.replace("Ada", '\uFEFF"name","zip"\nAda')],
    ["spaces around values", CSV.replaceAll(",", " , ")],
    ["empty rows and columns", ",,\nname,zip,\n\nZoë,01234,\n,,\nAda,,\n"],
  ])("with %s becomes one job per row", async (_, content) => {
    expect(await add("list.CSV", content)).toEqual({ code: 0, err: "", data: DATA });
  });

  it.each([
    ["starts at row 2", `Customers,\n${CSV}`],
    ["starts at row 3", `Customers\n\n${CSV}`],
  ])("is read with the one warning %j", async (warning, content) => {
    const { err, data } = await add("list.csv", content);
    expect(data).toEqual(DATA);
    expect(err.trim().split("\n")).toEqual([expect.stringContaining(warning)]);
  });

  it.each([
    ['row 4 ("Total") looks like a total', "item,n\nnut,1\nbolt,2\nTotal,3\n", 3],
    ['row 2 ("Total") looks like a total', "payee,amount\nTotal,500\nada,1\n", 2],
    ['row 3 ("Total due") looks like a total', "item,n\nnut,1\nTotal due,1 EUR\n", 2],
    ['row 4 ("3") looks like a total', "item,n\nnut,1\nbolt,2\n,3\n", 3],
    ['row 2 ("kg") looks like units', "item,weight\n,kg\nnut,1.5\n", 2],
    ['row 2 ("m2") looks like units', "room,area\n,m2\nhall,15\n", 2],
    ['row 2 ("-") looks like units', "item,n\n,-\nnut,1\n", 2],
    ["looks like units or a second header", "Who,What\naddress1,amount\nMain Road,15\n", 2],
    ['row 3 ("---") looks like a divider', "item,n\nnut,1\n---,---\nbolt,2\n", 3],
    ['row 3 ("bolt") looks like a row that lacks values', "item,size,n\nnut,M4,1\nbolt,M\npin,M,2", 3],
    ['row 3 ("(1 row)") looks like a count of rows', "phrase\nSave\n(1 row)\nCancel\n", 3],
    ['row 3 ("(7 rows)") looks like a count of rows', "item,n\nnut,1\n(7 rows),\n", 2],
    ['row 3 ("# Exported today") looks like a comment', "name\nAda\n# Exported today\n", 2],
    ['row 3 ("word") looks like a header', "word\nverb\nword\nnoun\n", 3],
    ['row 3 ("N") looks like a header', "item,n\nnut,1\nN,Item\n2,bolt\n", 3],
    ['row 4 ("3") looks like a total', "n,item\n1,nut\n2,bolt\n3,Total\n", 3],
  ])("is refused because %s, until it gets --every-row", async (cause, content, count) => {
    const refused = await add("list.csv", content);
    expect(refused).toEqual({ code: 2, data: [], err: expect.stringContaining(cause) });
    expect(refused.err).toContain("--every-row");
    const { err, data } = await add("list.csv", content, "--every-row");
    expect({ err, count: data.length }).toEqual({ err: "", count });
  });

  it("is refused if it resumes at its total", async () => {
    const ran = await add("list.csv", "payee,amount\nada,1\nbob,2\nTotal,3\n", "--from-line", "4");
    expect(ran).toEqual({ code: 2, data: [], err: expect.stringContaining('row 4 ("Total") looks like a total') });
  });

  it("is refused with every kind of row that --every-row would add", async () => {
    const { err } = await add("list.csv", `item,size,n\n${"nut,M4\n".repeat(5)}Total,,5\n`);
    expect(err).toMatch(/row 2 .*row 3 .*row 4 .*lacks values, and so do 2 more; row 7 \("Total"\) looks like a total/);
  });

  it.each([[[]], [["--every-row"]]])("that ends inside a row is refused with %j", async (flags) => {
    const ran = await add("list.csv", "payee,amount,currency\nada,100,EUR\nbob,25", ...flags);
    expect(ran).toEqual({ code: 2, data: [], err: expect.stringMatching(/row 3 has only 2 of 3 values.*cut off/) });
  });

  it.each<[string, string, string[], number, ...string[]]>([
    ["row 1", "Customer report\nemail\nada@example.com\n", ["--header-line", "2"], 1],
    ["row 1", "Customers\n\nname\nAda\n", ["--header-line", "3"], 1, "--format", "tsv"],
    ["row 1", "E-mail\nada@example.com\n", ["--from-line", "2"], 1, "--columns", "to"],
    ["row 1", "# Exported today\nAda\n", ["--from-line", "2"], 1, "--columns", "to"],
    ["row 1", "ada,,\nbob,25,EUR\n", ["--from-line", "1"], 2, "--columns", "payee,amount,currency"],
    ["row 1", "name,\nAda,London\nBob,Paris\n", ["--header-line", "2"], 1],
    ["row 1", "name,\nAda,\n\nBob,Paris\nCy,Rome\n", ["--header-line", "4"], 1],
    ["row 1", "# of seats,city\nfew,London\nmany,Paris\n", ["--header-line", "1"], 2],
    ["row 1", "payee,amount\nada,1\n\na,b,c,d,e\n1,2,3,4,5\n", ["--header-line", "4"], 1],
    ["row 2", "email\nada@example.com\n\nto,n\nbob,2\n", ["--header-line", "4"], 1],
    ["row 6", "a\nb\nc\nd\ne\nf\n\nto,n\nbob,2\n", ["--header-line", "8"], 1],
    ["row 1", "name\nAda\n\nHopper, Grace\nKay, Alan\n", ["--header-line", "1"], 3],
    ["row 1", "email\nada@example.com,Ada\nbob@example.com\n", ["--header-line", "1"], 2],
    ["row 2", 'email\nada, "{""new"": true}\n', ["--header-line", "1"], 1],
  ])("is refused at %s of %j, until it gets %j", async (row, content, choice, count, ...flags) => {
    const refused = await add("list.csv", content, ...flags);
    expect(refused).toEqual({ code: 2, data: [], err: expect.stringMatching(`^echomq: ${row} .*${choice[0]}`) });
    const { err, data } = await add("list.csv", content, ...flags, ...choice);
    expect({ err, count: data.length }).toEqual({ err: "", count });
  });

  it.each([
    ["<html><h1>Forbidden</h1></html>\n", "--columns", "to"],
    ["<html>\n<title>Log in</title>\n<p>Hello</p>, you\n", "--header-line", "2"],
  ])("is refused as a web page for %j with %s", async (content, ...flags) => {
    expect(await add("list.csv", content, ...flags)).toMatchObject({
      data: [],
      err: expect.stringContaining("web page"),
    });
  });

  it.each([
    ["windows-1252", Buffer.from(`\uFEFF${CSV}`)],
    ["utf-16le", Buffer.from("\uFEFFname\nAda\n", "utf16le").swap16()],
  ])("is refused if its byte order mark contradicts %s", async (encoding, content) => {
    const ran = await add("list.csv", content, "--encoding", encoding);
    expect(ran).toMatchObject({ data: [], err: expect.stringContaining("Check --encoding") });
  });

  it.each([
    ["<name>,<text>\nhello,<b>Hi</b>\n", 1],
    ["<b>Hi</b>\n<b>Bye</b>\n", 2, "--columns", "text"],
    ["<title>,<url>\n<title>Home</title>,/home\n", 1],
    ["<text>\n<b>Hi</b>\n", 1],
    ["<table>,<text>\norders,<b>Hi</b>\n", 1],
    ["<table>\n<b>Hi</b>\n", 1, "--header-line", "1"],
    ["<html>\n<head>\n<body>\n", 3, "--columns", "tag"],
    ["<html>,<body>\nx,y\n", 1, "--header-line", "1"],
    ["<html><b>Hi</b></html>,ada@example.com\n", 1, "--columns", "body,to"],
    ['"<html>"\n</html>\n', 2, "--columns", "tag"],
    ["note\nyes\nno, thanks\nmaybe\n", 3],
    ["key,text\ntotal,Gesamt\n", 1],
    ["to,zip\nada,SW1A\nbob,10115\n", 2],
    ["payee,amount\nTotal Wine,5\nada,1\n", 2],
    ["email\nada@example.com\nemail\nbob@example.com\n", 2],
    ["item,n\nTotal,1\nnut,2\n", 1, "--from-line", "3"],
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
    expect({ err, last: data.at(-1) }).toEqual({ err: "", last: { name: "Bob" } });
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
      "a\tb\tc\n\t\tz\nx\ty\n",
      [
        { a: "", b: "", c: "z" },
        { a: "x", b: "y", c: "" },
      ],
      "--every-row",
    ],
    [",__proto__\n0,x\n", [JSON.parse('{"column1":"0","__proto__":"x"}')]],
    [Buffer.from("a\n5 \x80\n", "latin1"), [{ a: "5 €" }], "--encoding", "windows-1252"],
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
    ["row 2 has a value in column 3, which has no name", "name,email,\nAda,ada@example.com,x\n"],
    ["a header that lacks a name", "name,\nAda,5\nBob,6\n"],
    ["--header-line 2 if the header has two rows", "Contact,Contact,Order\nname,email,total\nAda,a@b.example,5\n"],
    ["--header-line 2 if the header has two rows", "id,Contact,\n,name,email\n1,Ada,a@b.example\n"],
    ["a second header", "Contact,,Place\nname,email,city\nAda,a@b.example,Rome\nBob,b@b.example,Oslo\n"],
    ["web page or XML", "<html>\n<head>\n<body>\n"],
    ["--columns", "ada@example.com,Ada\nbob@example.com,Bob\n"],
    ["--header-line", "Customers\na,b\n1,2\n3,4\n"],
    ["--header-line 3", "Customers\nMarch\na;b\n1;2\n3;4\n"],
    ["Markdown code fence", "```csv\na,b\n1,2\n```\n"],
    ["Markdown code fence", "```\nname\nAda\n```\n"],
    ["--encoding", Buffer.from("a\n\xc8\xe2\xe0\xed\n", "latin1")],
    ["--encoding", Buffer.from("name;n\nPawe\xb3;1\n", "latin1")],
    ["--encoding", Buffer.from(CSV.replace("ë", "e"), "utf16le")],
    ["web page or XML", "<html>\r\n<head><title>403 Forbidden</title></head>\r\n</html>\r\n"],
    ["web page or XML", "<br />\n<b>Fatal error</b>: out of memory\n"],
    ["web page or XML", "<Error><Code>AccessDenied</Code></Error>"],
    ["web page or XML", '<?xml version="1.0"?>\n<row id="1"/>\n'],
    ["16384 columns", `a,b\n${",".repeat(20_000)}\n`],
    ["save a workbook as CSV", Buffer.from("504b03040000", "hex")],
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
  ])("refuses to take the first of a list of %s for the header", async (_, rows) => {
    const list = `${rows}\n${rows.split("\n")[1]}\n`;
    const err = expect.stringMatching(/row 1 may not be a header.*--columns/);
    expect(await add("list.csv", list)).toEqual({ code: 2, data: [], err });
    expect((await add("list.csv", list, "--header-line", "1")).data).toHaveLength(2);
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
  ])("takes the header of %j as it is", async (content) => {
    expect(await add("list.csv", content)).toMatchObject({ code: 0, err: expect.not.stringContaining("header") });
  });

  it("refuses a list of one ID, but not a header without rows", async () => {
    expect(await add("list.csv", "cus_N4f8Kq21\n")).toMatchObject({
      code: 2,
      err: expect.stringContaining("--columns"),
    });
    expect(await add("list.csv", "name,zip\n")).toMatchObject({ code: 0, err: expect.stringContaining("is empty") });
  });

  it("is read from a pipe, however it is chunked", async () => {
    expect(await run(["-", "--format", "csv"], byteByByte(CSV))).toEqual({ code: 0, data: DATA, err: "" });
  });

  it("adds no row of a pipe whose total comes after the first batch", async () => {
    const ran = await run(["-", "--format", "csv"], ["item,n\n", "nut,1\n".repeat(1500), "Total,1500\n"]);
    expect(ran).toEqual({ code: 2, data: [], err: expect.stringContaining("row 1502") });
  });
});

describe("a JSON array", () => {
  it("becomes one job per item, however it is indented and chunked", { tags: "slow" }, async () => {
    await fc.assert(
      fc.property(fc.array(fc.jsonValue({ maxDepth: 2 }), { maxLength: 5 }), fc.nat(2), async (items, indent) => {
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
    ["a comment before the array", "// Exported today\n[1]"],
    ["a comment after the array", "[1]\n# The end"],
    ["a Markdown code fence before the array", "```json\n[1]\n```"],
    ["must start with [", "name\nAda\n"],
    ["an object, not an array", '{"jobs":[1]}'],
    ["is empty", "[ ]"],
  ])("adds nothing and reports %j", async (cause, content) => {
    const ran = await add("list.json", content, "--format", "json");
    expect(ran).toMatchObject({ data: [], err: expect.stringContaining(cause) });
  });

  it.each(["list.json", "list.csv", "list"])(
    "on the only line of %s is refused until it gets --format",
    async (name) => {
      const err = expect.stringMatching(/line 1 is one JSON array.*--format json .*--format jsonl/);
      expect(await add(name, "[1,2]\n")).toEqual({ code: 2, data: [], err });
      expect((await add(name, "[1,2]\n", "--format", "json")).data).toEqual([1, 2]);
      expect((await add(name, "[1,2]\n", "--format", "jsonl")).data).toEqual([[1, 2]]);
    },
  );

  it("is one job in a .jsonl file, or beside other lines", async () => {
    expect(await add("list.jsonl", "[1,2]\n")).toEqual({ code: 0, err: "", data: [[1, 2]] });
    expect(await add("list.json", "[1]\n[2]\n")).toEqual({ code: 0, err: "", data: [[1], [2]] });
  });
});

it("does not parse the JSON lines that --from-line skips", async () => {
  expect((await run(["-", "--from-line", "3"], ["title\n{bad\n", "1\n"])).data).toEqual([1]);
});

it("refuses to read a quoted CSV column as JSON Lines", async () => {
  const ran = await run(["-"], ['"email"\n"a@b.example"\n']);
  expect(ran).toEqual({ code: 2, data: [], err: expect.stringMatching(/line 1 is a string.*--format csv/) });
});

it("refuses a pipe that is too large to check, and adds nothing", { tags: "slow" }, async () => {
  const line = Buffer.from(`1${" ".repeat(2 ** 20 - 2)}\n`);
  const ran = await run(["-", "--from-line", "256"], Array<Buffer>(257).fill(line));
  expect(ran).toEqual({ code: 1, data: [], err: expect.stringContaining("exceeds 256 MiB. Save it as a file") });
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
