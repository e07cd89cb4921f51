using System.Runtime.CompilerServices;

namespace KvStore.TestSupport.Processes;

/// <summary>A new PostgreSQL server at its default settings, which sync each commit.</summary>
internal sealed class PostgresServer : IDisposable
{
    private readonly string _directory;

    public PostgresServer(int port)
    {
        _directory = Execute("mktemp", "-d").Trim();
        Execute("initdb", "--no-sync", "--auth=trust", "--username=bench", "--encoding=UTF8", $"{_directory}/data");
        Execute(
            "pg_ctl", "start", "--wait", "-D", $"{_directory}/data", "-l", $"{_directory}/log", "-o",
            $"-p {port} -h 127.0.0.1 -k {_directory}");
        ConnectionString = $"Host=127.0.0.1;Port={port};Username=bench;Database=postgres";
        AppDomain.CurrentDomain.ProcessExit += Stop;
    }

    public static string Version => Execute("postgres", "--version").Trim();

    public string ConnectionString { get; }

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= Stop;
        Stop(this, EventArgs.Empty);
    }

    /// <summary>PostgreSQL refuses to run as root.</summary>
    private static string Execute(string program, params string[] arguments) => Environment.IsPrivilegedProcess
        ? Programs.Execute("setpriv", ["--reuid=65534", "--regid=65534", "--clear-groups", PathOf(program), .. arguments]).Output
        : Programs.Execute(PathOf(program), arguments).Output;

    /// <summary>Prefers what eng/install-test-tools has installed to the PATH.</summary>
    private static string PathOf(string program, [CallerFilePath] string here = "") =>
        Path.GetFullPath($"{here}/../../../../artifacts/postgresql/bin/{program}") is var installed && File.Exists(installed)
            ? installed
            : program;

    private void Stop(object? sender, EventArgs arguments)
    {
        Execute("pg_ctl", "stop", "--wait", "-m", "immediate", "-D", $"{_directory}/data");
        Directory.Delete(_directory, recursive: true);
    }
}
