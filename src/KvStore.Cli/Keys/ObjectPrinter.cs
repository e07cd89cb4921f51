using System.Text.Json;
using KvStore.Cli.Commands;
using KvStore.Cli.Nodes;
using KvStore.Cli.Output;
using KvStore.Client;
using KvStore.Core.Identity;
using KvStore.Core.Objects;
using KvStore.Redis.Commands.Arrays;
using KvStore.Redis.Commands.Calls;
using KvStore.Redis.Commands.Streams;
using KvStore.Transfer;

namespace KvStore.Cli.Keys;

/// <summary>
/// Implements kv get for a hash, list, set, sorted set or stream. Memory use does not depend on the object's size: each page is
/// printed before the next is read, and a large sorted set is sorted in temporary files.
/// </summary>
internal static class ObjectPrinter
{
    /// <summary>More than the largest member.</summary>
    private const int SortBytes = 64 << 20;

    public static async Task<int> Show(VerbContext context, KvClient client, BucketKey key, bool raw)
    {
        var read = await client.ReadMembers(key, KvClient.PageSize, after: null, context.Cancelled);
        if (read is not { IsDone: true, Value: { Type: not ObjectType.Bytes } first })
            throw new CliException(
                ExitCode.Failed,
                read.IsDone ? "the key was replaced while it was read; nothing was printed. Try again." : read.Problem);
        if (raw && !context.WantsJson)
            throw new CliException(
                ExitCode.Failed,
                $"the key holds a {first.Type.Noun()}, and --raw prints one value; nothing was printed. Leave out --raw.");
        var pages = client.CheckedPagesOf(key, first.Type, first, mayVanish: false, context.Cancelled);
        if (first.Type == ObjectType.SortedSet) pages = ByScore(pages);
        await using var output = Console.OpenStandardOutput();
        return await (context.WantsJson ? WriteJson(output, first, pages) : WriteLines(output, first, pages));
    }

    /// <summary>Sorts pages that are in name order. Reading by score would miss or repeat a member whose score changes.</summary>
    private static async IAsyncEnumerable<IReadOnlyList<Member>> ByScore(IAsyncEnumerable<IReadOnlyList<Member>> pages)
    {
        using var sorter = new RecordSorter(SortBytes);
        await foreach (var member in pages.SelectMany(page => page))
            sorter.Add(Score.Key(member.Score, name: []), [.. member.Value.Span, .. member.Name.Span]);
        var members = sorter.Sorted().Select(bytes => new Member(bytes[sizeof(double)..], bytes[..sizeof(double)]));
        foreach (var page in members.Chunk(KvClient.PageSize)) yield return page;
    }

    private static async Task<int> WriteLines(Stream output, MemberPage first, IAsyncEnumerable<IReadOnlyList<Member>> pages)
    {
        var (one, many) = first.Type switch
        {
            ObjectType.Hash => ("field", "fields"),
            ObjectType.List or ObjectType.Array => ("element", "elements"),
            ObjectType.Stream => ("entry", "entries"),
            _ => ("member", "members"),
        };
        HttpVerb.Remark($"{first.Type.Noun()} with {first.Size} {(first.Size == 1 ? one : many)}");
        await using var lines = new StreamWriter(output, leaveOpen: true);
        var problem = await Print(pages, member => lines.WriteLine(LineOf(member, first.Type)), lines.Flush);
        return problem.Length == 0 ? ExitCode.Done : throw new CliException(ExitCode.Failed, problem);
    }

    /// <summary>
    /// Writes the object as JSON. <c>known</c> follows the items, so that a failed read still prints valid JSON.
    /// </summary>
    private static async Task<int> WriteJson(Stream output, MemberPage first, IAsyncEnumerable<IReadOnlyList<Member>> pages)
    {
        await using var json = new Utf8JsonWriter(output, new JsonWriterOptions { Encoder = Json.Readable.Encoder });
        json.WriteStartObject();
        json.WriteNumber("schema", 1);
        json.WriteBoolean("found", true);
        json.WriteString("type", first.Type.Name());
        json.WriteNumber("size", first.Size);
        json.WriteStartArray("items");
        var problem = await Print(
            pages,
            member => json.WriteRawValue(
                JsonSerializer.SerializeToUtf8Bytes(member.Shown(first.Type, DataCommands.Shown), Json.Readable)),
            json.Flush);
        json.WriteEndArray();
        json.WriteBoolean("known", problem.Length == 0);
        json.WriteString("message", problem);
        json.WriteEndObject();
        await json.FlushAsync();
        output.WriteByte((byte)'\n');
        return problem.Length == 0 ? ExitCode.Done : ExitCode.Failed;
    }

    /// <summary>Prints all pages. Returns the error message if a read fails, or an empty string.</summary>
    private static async Task<string> Print(IAsyncEnumerable<IReadOnlyList<Member>> pages, Action<Member> write, Action flush)
    {
        try
        {
            await foreach (var page in pages)
            {
                foreach (var member in page) write(member);
                flush();
                OutputReader.Require();
            }
            return "";
        }
        catch (Exception problem) when (problem is KvReadException or IOException)
        {
            return $"The output is incomplete. {problem.Message}";
        }
    }

    private static string LineOf(Member member, ObjectType type) => type switch
    {
        ObjectType.Hash => $"{TerminalEscaping.Cell(member.Name)}\t{TerminalEscaping.Cell(member.Value)}",
        ObjectType.List => TerminalEscaping.Cell(member.Value),
        ObjectType.Array => $"{ArrayCells.IndexOf(member)}\t{TerminalEscaping.Cell(member.Value)}",
        ObjectType.Set => TerminalEscaping.Cell(member.Name),
        ObjectType.Stream =>
            string.Join('\t', StreamPages.FieldsOf(member).Prepend(member.Name).Select(text => TerminalEscaping.Cell(text))),
        _ => $"{TerminalEscaping.Cell(member.Name)}\t{ObjectCalls.TextOf(member.Score)}",
    };
}
