using System.Text;
using KvStore.Cli.LocalCluster;

namespace KvStore.Cli;

/// <summary>Tests kv logs on the directory of a stopped cluster with three nodes, of which the third has no log.</summary>
[Collection(nameof(JsonOutputSpec))]
public sealed class LogsSpec : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-").FullName;
    private readonly string _firstLog;

    public LogsSpec()
    {
        var directory = ClusterDirectory.At(_folder);
        var layout = ClusterLayout.New(3, portOffset: 0, hasTls: false);
        directory.Save(layout);
        _firstLog = directory.LogFile(layout.Nodes[0]);
        Write(_firstLog, "a\nb\nc\n");
        Write(directory.LogFile(layout.Nodes[1]), "x\r\n\r\nunfinished");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("logs", "1 | a\n1 | b\n1 | c\n2 | x\n2 | \n2 | unfinished\n")]
    [InlineData("logs --lines 1", "1 | c\n2 | unfinished\n")]
    [InlineData("logs --lines 0", "")]
    [InlineData("logs 1 --lines 2", "b\nc\n")]
    [InlineData("logs 3", "")]
    [InlineData("logs 1 --lines 1 --json", "{\"schema\":1,\"node\":1,\"text\":\"c\"}\n")]
    public async Task The_last_lines_are_printed(string line, string expected) =>
        Assert.Equal((ExitCode.Done, expected, ""), await Kv(line));

    [Theory]
    [InlineData("logs 4", "The nodes are 1, 2, 3.")]
    [InlineData("logs --lines -1", "must not be negative")]
    public async Task A_wrong_number_is_refused(string line, string words)
    {
        var (code, _, errors) = await Kv(line);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains(words, errors, StringComparison.Ordinal);
    }

    [Fact]
    public void A_followed_log_yields_each_complete_line_once_and_survives_rotation()
    {
        var reader = new LogReader(_firstLog, lastLines: 1);
        Assert.Equal(["c"], NewLines(reader));
        File.AppendAllText(_firstLog, "d\nhal");
        Assert.Equal(["d"], NewLines(reader));
        File.AppendAllText(_firstLog, "f\n");
        Assert.Equal(["half"], NewLines(reader));
        Write(_firstLog, "new\n");
        Assert.Equal(["new"], NewLines(reader));
        Assert.Empty(NewLines(reader));
    }

    [Fact]
    public void The_last_lines_of_a_log_that_exceeds_the_buffer_are_found()
    {
        var lines = Enumerable.Range(0, 50_000).Select(number => $"line {number}").ToList();
        File.WriteAllLines(_firstLog, lines);

        Assert.Equal(lines.TakeLast(30_000), NewLines(new LogReader(_firstLog, lastLines: 30_000)));
    }

    [Fact]
    public void A_very_long_line_is_returned_in_pieces()
    {
        var line = new string('x', LogReader.MaxLineBytes + 10);
        Write(_firstLog, $"first\n{line}\n");

        Assert.Equal([line[10..], line[..10]], NewLines(new LogReader(_firstLog, lastLines: 1)));
    }

    private static List<string> NewLines(LogReader reader) =>
        [.. reader.NewLines(includesUnfinished: false).Select(Encoding.UTF8.GetString)];

    private static void Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }

    private Task<(int Code, string Output, string Errors)> Kv(string line) =>
        JsonOutputSpec.Kv([.. line.Split(' '), "--data", _folder]);
}
