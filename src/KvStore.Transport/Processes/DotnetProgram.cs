using System.Diagnostics;
using System.Runtime.InteropServices;

namespace KvStore.Transport.Processes;

/// <summary>Starts another program of this installation, such as a node, on the runtime of this process. Thread-safe.</summary>
internal static class DotnetProgram
{
    private static readonly string RuntimeDirectory = RuntimeEnvironment.GetRuntimeDirectory();

    /// <summary>Returns the executable that runs a program, followed by its arguments.</summary>
    /// <param name="arguments">The program's assembly, and then its own arguments.</param>
    public static string[] CommandLine(IReadOnlyList<string> arguments)
    {
        // A self-contained installation has no dotnet command. Each assembly has an executable of the same name instead.
        var isSelfContained = RuntimeDirectory == AppContext.BaseDirectory;
        return isSelfContained
            ? [Executable(Path.ChangeExtension(arguments[0], null)), .. arguments.Skip(1)]
            : [FindHost(), .. arguments];
    }

    /// <inheritdoc cref="CommandLine"/>
    public static ProcessStartInfo StartInfo(IReadOnlyList<string> arguments)
    {
        var line = CommandLine(arguments);
        return new ProcessStartInfo(line[0], line[1..]);
    }

    /// <summary>The dotnet command may not be on the PATH, because an installed tool locates it itself.</summary>
    private static string FindHost()
    {
        // The runtime is in DOTNET/shared/Microsoft.NETCore.App/VERSION/.
        var name = Executable("dotnet");
        var host = Path.GetFullPath(Path.Combine(RuntimeDirectory, "..", "..", "..", name));
        return File.Exists(host) ? host : name;
    }

    private static string Executable(string name) => OperatingSystem.IsWindows() ? $"{name}.exe" : name;
}
