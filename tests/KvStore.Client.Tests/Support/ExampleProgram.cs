namespace KvStore.Client.Tests;

internal static class ExampleProgram
{
    /// <summary>Returns a program in its own output folder. This project's lacks the libraries that ASP.NET Core has.</summary>
    public static string PathOf(string name)
    {
        var own = new DirectoryInfo(AppContext.BaseDirectory);
        return Path.Combine(own.Parent!.Parent!.FullName, name, own.Name, $"{name}.dll");
    }
}
