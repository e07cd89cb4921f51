using KvStore.Releases;

namespace KvStore.Cli;

[Collection(nameof(JsonOutputSpec))]
public sealed class StrongDumpSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-dump-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_dump_of_an_earlier_release_s_node_gains_strong_keys_items_events_and_snapshots()
    {
        var (lines, summary) = await Dump(StoredCluster.Third);

        Assert.Equal(
            StoredCluster.Third.DumpOf(1),
            string.Concat(lines.Where(line => line[3].Length > 0).Select(line => $"{string.Join('\t', line)}\n")));
        Assert.Contains(lines, line => line is [_, "locks", "door", "", "6", { Length: 16 }]);
        Assert.Contains(lines, line => line is [_, "journal", "anna", "", "2", ['e', 'v', ..]]);
        Assert.Contains(lines, line => line is [_, "journal", "anna", "", "3", ['s', 'n', ..]]);
        Assert.Equal(8, lines.Count(line => line[2].StartsWith("things/{", StringComparison.Ordinal)));
        Assert.EndsWith("items, 8 events, 2 snapshots\n", summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Strong_data_and_reservations_are_dumped_as_release_0_4_0_dumped_them()
    {
        var (lines, _) = await Dump(StoredCluster.Fourth);
        Assert.Equal(StoredCluster.Fourth.DumpOf(1), string.Concat(lines.Select(line => $"{string.Join('\t', line)}\n")));
    }

    [Fact]
    public async Task During_the_migration_each_strong_key_is_printed_once()
    {
        var (lines, _) = await Dump(StoredCluster.Migrating);
        Assert.Equal(500, lines.Count(line => line[1] == "locks" && line[2].StartsWith("key:", StringComparison.Ordinal)));
    }

    private async Task<(string[][] Lines, string Summary)> Dump(StoredCluster stored)
    {
        stored.UnpackTo(_folder);
        var (code, output, errors) = await JsonOutputSpec.Kv("dump", Path.Combine(_folder, "1", "data"));
        Assert.True(code == ExitCode.Done, errors);
        return (Array.ConvertAll(output.TrimEnd('\n').Split('\n'), line => line.Split('\t')), errors);
    }
}
