namespace KvStore.EndToEnd;

/// <summary>Tests how the output on a terminal differs from the piped output of the same commands.</summary>
[Trait("Part", "programs")]
public sealed class TerminalSpec : IDisposable
{
    private const string Colour = "\e[38;5;2mup";
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-test-terminal-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_first_start_suggests_commands_and_output_is_coloured_unless_NO_COLOR_is_set()
    {
        var up = $"up --nodes 1 --port-offset {TestPorts.OffsetOf(nameof(TerminalSpec))} --detach";
        try
        {
            var first = await AtTerminal(up);
            Assert.Equal(2, first.Split('\n').Count(line => line.Contains("kv put fruit apple", StringComparison.Ordinal)
                || line.Contains("kv status", StringComparison.Ordinal)));

            Assert.Contains(Colour, await AtTerminal("status"), StringComparison.Ordinal);
            Assert.DoesNotContain(Colour, await AtTerminal("status", "NO_COLOR=1"), StringComparison.Ordinal);
            Assert.DoesNotContain('\e', (await Programs.Kv("status", "--data", _folder)).Output);

            await Programs.Kv("put", "loud", "a\e[2Jb", "--data", _folder);
            Assert.Contains(@"a\x1b[2Jb", await AtTerminal("get loud"), StringComparison.Ordinal);

            await Programs.Kv("down", "--data", _folder);
            Assert.DoesNotContain("kv put fruit apple", await AtTerminal("up --detach"), StringComparison.Ordinal);
        }
        finally
        {
            await Programs.Kv("down", "--data", _folder);
        }
    }

    /// <summary>Returns the output of kv on a wide terminal.</summary>
    private async Task<string> AtTerminal(string command, string setting = "TERM=xterm-256color")
    {
        var line = $"stty cols 250; TERM=xterm-256color {setting} dotnet '{Programs.Cli}' {command} --data '{_folder}'";
        var ended = await Programs.Run("script", ["--quiet", "--return", "--command", line, "/dev/null"]);
        Assert.True(ended.ExitCode == 0, $"{command}:\n{ended.Output}\n{ended.Errors}");
        return ended.Output;
    }
}
